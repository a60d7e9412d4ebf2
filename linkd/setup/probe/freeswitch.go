package probe

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/esl/inventory"
)

// FreeSWITCH logs in on each link of a FreeSWITCH, and compares its lists with the configuration. It
// returns the report, and whether any link works. Of o it uses Switch and Dial.
func FreeSWITCH(ctx context.Context, o Options, password string) (report string, usable bool) {
	var out strings.Builder
	table := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	row := rowsOf(table)
	fmt.Fprintf(&out, "switch %q\n", o.Switch.Name)
	var first *inventory.Tenant
	links := make(map[string]string) // by core UUID
	for _, l := range o.Switch.Links {
		if l.Disabled {
			continue
		}
		switch t, err := readTenant(ctx, o, l, password); {
		case err != nil:
			row("link "+l.Name, "%s: %v", l.Address, err)
		case o.Switch.SeparateServers && links[t.Core] != "":
			row("link "+l.Name, "%s: the same FreeSWITCH as link %s: correct the address, or remove the link", l.Address, links[t.Core])
		case !o.Switch.SeparateServers && first != nil && t.Core != first.Core:
			row("link "+l.Name, "%s: another FreeSWITCH: set separate_servers = true, or configure each server as its own switch", l.Address)
		default:
			row("link "+l.Name, "%s: FreeSWITCH %s, events arrive", l.Address, t.Version)
			first, links[t.Core] = cmp.Or(first, t), l.Name
		}
	}
	if first != nil {
		describeTenant(row, first, o.Switch)
	}
	_ = table.Flush() // a strings.Builder does not fail
	if first == nil {
		out.WriteString("\nNo link can be used. Check the address, listen-ip, apply-inbound-acl and the password (docs/guides/freeswitch.md).\n")
	}
	return out.String(), first != nil
}

func readTenant(ctx context.Context, o Options, l config.Link, password string) (*inventory.Tenant, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	secure, err := o.Switch.SharedTLS(l)
	if err != nil {
		return nil, err
	}
	var conn net.Conn
	if conn, err = o.Dial(ctx, l.Address); err != nil {
		return nil, err
	}
	if secure != nil {
		conn = tls.Client(conn, secure)
	}
	own := o.Switch.FreeSWITCH()
	return inventory.Read(ctx, conn, inventory.Options{Password: password, Domain: own.Domain, Context: own.Context})
}

func describeTenant(row func(name, format string, args ...any), t *inventory.Tenant, sw *config.Switch) {
	if err := t.Empty(); err != nil {
		row("domain", "%v", err)
	} else {
		row("domain", "%s; phones: %d, registered: %d, queues: %d", t.Domain, len(t.Stations), len(t.Registered), len(t.Queues))
	}
	if t.FusionPBX {
		row("product", "FusionPBX: its lists may lack phones that are neither registered nor an agent's")
	}
	describeUnlisted(row, sw, func(name string) bool { return slices.Contains(t.Stations, name) || slices.Contains(t.Queues, name) })
	if t.NoCallCenter {
		row("queues", `mod_callcenter is not loaded: add it to modules.conf.xml, and run fs_cli -x "load mod_callcenter"`)
	}
	if t.NoConference {
		row("requests", `to conference: add mod_conference to modules.conf.xml, and run fs_cli -x "load mod_conference"`)
	}
	switch context := cmp.Or(sw.FreeSWITCH().Context, t.Domain); {
	case t.UserContext != "" && t.UserContext != context:
		row("dialplan", "clients dial in context %s, but the phones in %s: unless that is intended, set context = %[2]q", context, t.UserContext)
	case t.ChecksNumbers:
		row("dialplan", "context %s: transfers to unknown numbers are refused", t.Context)
	default:
		row("dialplan", "context %s cannot be read or matches any number: after a transfer to an unknown one, the caller returns to the phone", t.Context)
	}
}
