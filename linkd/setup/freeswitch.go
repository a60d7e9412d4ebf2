package setup

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"

	ami "github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/esl"
	"github.com/holdline/holdline/transport/esl/inventory"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// undecidedDomain lets a draft be validated before its domain is discovered or asked for.
const undecidedDomain = "undecided.invalid"

// discoverTenant logs in to FreeSWITCH, and takes a domain's phones and queues unless --dns names the DNs.
func (d *draft) discoverTenant(ctx context.Context) error {
	t, err := d.readTenant(ctx, d.links[0])
	if errors.Is(err, inventory.ErrDomain) && d.sys.Terminal != nil {
		d.printf("  %v\n", err)
		if err = d.askDomain(ctx); err == nil {
			t, err = d.readTenant(ctx, d.links[0])
		}
	}
	switch {
	case ctx.Err() != nil:
		return errCancelled
	case errors.Is(err, inventory.ErrDomain):
		return inputError(err.Error())
	case err != nil:
		if !d.sectionShown && !errors.Is(err, esl.ErrPassword) {
			d.printSocketSettings(ctx)
		}
		return fmt.Errorf("list the phones of FreeSWITCH at %s: %w", d.links[0], err)
	}
	if d.Domain, d.Context = t.Domain, t.Context; t.Empty() != nil {
		d.printf("Warning: %v.\n", t.Empty())
	}
	if t.UserContext != "" && t.UserContext != t.Context {
		d.printf("Warning: clients will dial in context %s, but the phones dial in %s.\n", t.Context, t.UserContext)
	}
	if t.FusionPBX {
		d.printf("Detected FusionPBX. Its lists may lack phones that are neither registered nor an agent's: add those with linkctl dn import.\n")
	}
	if t.NoCallCenter {
		d.printf("FreeSWITCH has not loaded mod_callcenter, so there are no queues or agents.\n")
	}
	if t.NoConference {
		d.printf("FreeSWITCH has not loaded mod_conference, so requests for a conference fail.\n")
	}
	devices, err := d.freeSWITCHDevices(ctx, devicesOf(t), t.Core)
	if err != nil {
		return err
	}
	if d.DNs != "" {
		d.printf("Login succeeded. Using the DNs from --dns.\n")
		return nil
	}
	d.adopt(devices)
	return nil
}

func devicesOf(t *inventory.Tenant) (devices []ami.Device) {
	for _, number := range t.Stations {
		devices = append(devices, ami.Device{Number: number, Kind: "station", DisplayName: t.DisplayNames[number]})
	}
	for _, name := range t.Queues {
		devices = append(devices, ami.Device{Number: name, Kind: "acd"})
	}
	return devices
}

func (d *draft) readTenant(ctx context.Context, address string) (*inventory.Tenant, error) {
	ctx, cancel := context.WithTimeout(ctx, discoveryTimeout)
	defer cancel()
	conn, err := d.sys.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	if d.TLS {
		secure, err := tlsfiles.Client(d.CAFile, "", "")
		if err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		secure.ServerName, _ = splitAddress(address)
		conn = tls.Client(conn, secure)
	}
	return inventory.Read(ctx, conn, inventory.Options{Password: d.password, Domain: d.Domain, Context: d.Context})
}

// askDomain obtains the tenant of a FreeSWITCH, unless it is known.
func (d *draft) askDomain(ctx context.Context) error {
	if d.protocol != freeswitch {
		return nil
	}
	return d.ask(ctx, question{flag: "domain", given: d.Domain, prompt: "SIP domain of the phones", essential: true, accept: func(domain string) error {
		if d.Domain = domain; domain == "" {
			return invalid("FreeSWITCH needs the phones' SIP domain: specify it, or use --probe")
		}
		_, _, err := d.check()
		return err
	}})
}

// printSocketSettings shows what a FreeSWITCH on another host needs to admit the nodes.
func (d *draft) printSocketSettings(ctx context.Context) {
	loopback := fmt.Sprintf(aclLines.allow, "127.0.0.1/32") // for fs_cli and FusionPBX
	d.printf(`
Unless it is on the nodes' host, FreeSWITCH needs these settings in event_socket.conf.xml:

<param name="listen-ip" value="0.0.0.0"/>
<param name="apply-inbound-acl" value="holdline"/>

and this list in acl.conf.xml (FusionPBX: as an access control):

<list name="holdline" default="deny">
%s</list>

Then run fs_cli -x reloadacl, and fs_cli -x 'reload mod_event_socket'.
The event socket's password is as good as a shell on the PBX: use a long one.

`, loopback+strings.ReplaceAll(d.admitted(ctx, d.layout, d.links, aclLines), loopback, ""))
	d.sectionShown = true
}

var aclLines = accessLines{allow: "  <node type=\"allow\" cidr=\"%s\"/>\n", missing: "  <!-- add a node with %s -->\n"}
