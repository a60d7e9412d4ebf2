package probe

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/ami"
	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// Asterisk logs in on each link of an Asterisk, and compares its lists with the configuration. It
// returns the report, and whether any link works. Of o it uses Switch and Dial.
func Asterisk(ctx context.Context, o Options, password string) (report string, usable bool) {
	var out strings.Builder
	table := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	row := rowsOf(table)
	fmt.Fprintf(&out, "switch %q\n", o.Switch.Name)
	var first inventory.Lists
	for _, l := range o.Switch.Links {
		if l.Disabled {
			continue
		}
		lists, err := readLists(ctx, o, l, password)
		if err != nil {
			row("link "+l.Name, "%s: %v", l.Address, err)
			continue
		}
		row("link "+l.Name, "%s: Asterisk, events arrive", l.Address)
		for _, module := range lists.MissingModules() {
			row("module", "Asterisk %s: %s", module.Problem(), module.Remedy())
		}
		for _, o := range lists.Obstacles() {
			row("requests", "to %s: %s", o.Requests, o.Remedy)
		}
		if !usable {
			first, usable = lists, true
		}
	}
	if usable {
		describeAsterisk(row, first, o.Switch)
	}
	_ = table.Flush() // a strings.Builder does not fail
	if !usable {
		out.WriteString("\nNo link can be used. Check the address, and the user's section in manager.conf (docs/guides/asterisk.md).\n")
	}
	return out.String(), usable
}

func readLists(ctx context.Context, o Options, l config.Link, password string) (inventory.Lists, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	own := o.Switch.Asterisk()
	secure, err := o.Switch.SharedTLS(l)
	if err != nil {
		return nil, err
	}
	if secure == nil && own.TLS {
		secure, err = tlsfiles.Client(own.CA, "", "")
		if err != nil {
			return nil, err
		}
		secure.ServerName, _, _ = net.SplitHostPort(l.Address) // the setting's form has one
	}
	conn, err := o.Dial(ctx, l.Address)
	if err != nil {
		return nil, err
	}
	return inventory.Read(ctx, conn, ami.Options{User: own.User, Secret: password, TLS: secure})
}

func describeAsterisk(row func(name, format string, args ...any), lists inventory.Lists, sw *config.Switch) {
	own := sw.Asterisk()
	tenant, err := lists.OfTenant([]string{own.Context})
	if err == nil { // otherwise the hints are in another context, as on FreePBX
		lists = tenant
	}
	counts, listed := make(map[string]int), make(map[string]bool)
	for _, device := range lists.Devices() {
		counts[device.Kind]++
		listed[device.Number] = true
	}
	for _, m := range lists {
		_, endpoint, _ := strings.Cut(m.Get("Device"), "/")
		listed[endpoint] = true
	}
	row("lists", "phones: %d, queues: %d", counts["station"], counts["acd"])
	describeUnlisted(row, sw, func(name string) bool { return listed[name] })

	describeContexts(row, lists, sw)
	dialplan := RecogniseDialplan(lists)
	if dialplan.FreePBX {
		row("product", "FreePBX: keep Holdline's AMI settings in manager_custom.conf")
	}
	if dialplan.FreePBX && own.Context != freePBXContext {
		row("dialplan", "clients dial in context %s: unless that is intended, set context = %q", own.Context, freePBXContext)
	}
	recommend := func(setting, is, want string) {
		if want != "" && is != want {
			row("agents", "to log on as the dialplan does, set %s = %q", setting, want)
		}
	}
	recommend("member_interface", own.MemberInterface, dialplan.MemberInterface)
	recommend("member_state_interface", own.MemberStateInterface, dialplan.MemberStateInterface)
}

// describeContexts compares the switch's context with those of its phones.
func describeContexts(row func(name, format string, args ...any), lists inventory.Lists, sw *config.Switch) {
	own, dns := sw.Asterisk(), sw.Numbers()
	contexts := lists.PhoneContexts(func(d inventory.Device) bool { return len(dns) == 0 || dns[d.Number].Kind == "station" })
	if len(contexts) > 0 && !slices.Contains(contexts, own.Context) {
		row("dialplan", "no phone dials in context %s: unless that is intended, set context = %q", own.Context, contexts[0])
	}
	if !own.PhoneContexts && slices.ContainsFunc(contexts, func(context string) bool { return context != own.Context }) {
		row("dialplan", "the phones dial in %s: to give a request its phone's rights, set phone_contexts = true", strings.Join(contexts, ", "))
	}
}
