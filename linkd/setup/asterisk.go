package setup

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/linkd/setup/probe"
	"github.com/holdline/holdline/transport/ami"
	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

const discoveryTimeout = 20 * time.Second

// discover logs in to Asterisk, and takes its phones and queues unless --dns names the DNs.
func (d *draft) discover(ctx context.Context) error {
	lists, err := d.readLists(ctx, d.links[0])
	if ctx.Err() != nil {
		return errCancelled
	} else if err != nil {
		if !d.sectionShown {
			d.printf("\nAsterisk's manager.conf needs enabled = yes in [general], and these settings:\n\n%s\n", d.managerSection(ctx, "; and the user's secret line"))
			d.sectionShown = true
		}
		return fmt.Errorf("list the phones of Asterisk at %s: %w", d.links[0], err)
	}
	d.loggedIn = true
	for _, module := range lists.MissingModules() {
		d.printf("Warning: Asterisk %s:\n  %s\n", module.Problem(), module.Remedy())
	}
	d.printObstacles(lists.Obstacles())
	tenant, err := d.selectTenant(lists, d.Context)
	if d.DNs != "" {
		d.printf("Login succeeded. Using the DNs from --dns.\n")
		d.recognise(tenant)                     // empty if the tenant is ambiguous
		_, err = d.asteriskDevices(ctx, tenant) // to try the other logins
		return err
	}
	if err != nil && d.sys.Terminal != nil {
		d.printf("  %v\n", err)
		err = d.ask(ctx, question{prompt: "Dialplan contexts of the tenant, separated by commas", essential: true, accept: func(answer string) (err error) {
			tenant, err = d.selectTenant(lists, answer)
			return err
		}})
	}
	if err != nil {
		return err
	}
	devices, err := d.asteriskDevices(ctx, tenant)
	if err != nil {
		return err
	}
	d.adopt(devices)
	d.recognise(tenant)
	return nil
}

// printObstacles names the settings that some requests lack.
func (d *draft) printObstacles(obstacles []inventory.Obstacle) {
	if len(obstacles) > 0 {
		d.printf("Asterisk is not set up for these requests:\n")
	}
	for _, o := range obstacles {
		d.printf("  %s: %s\n", o.Requests, o.Remedy)
	}
}

// recognise takes the settings that fit the tenant's dialplan.
func (d *draft) recognise(tenant inventory.Lists) {
	d.dialplan = probe.RecogniseDialplan(tenant)
	d.takeContext(tenant)
	if d.dialplan.FreePBX {
		d.printf("Detected FreePBX. Add the nodes to its intrusion detection whitelist.\n")
	}
	if d.dialplan.MemberInterface != "" {
		d.printf("Clients will log agents on as %s.\n", d.dialplan.MemberInterface)
	}
}

// takeContext takes the context of most phones, unless --context names one.
func (d *draft) takeContext(tenant inventory.Lists) {
	contexts := tenant.PhoneContexts(d.isSelected)
	given := list(d.Context)
	switch {
	case len(contexts) == 0 && len(given) == 0 && !d.dialplan.FreePBX:
		d.printf("Warning: no phone shows its dialplan context. Check context in linkd.hcl.\n")
	case len(contexts) == 0:
	case len(given) == 0:
		d.phoneContext = contexts[0]
	case !slices.Contains(contexts, given[0]):
		d.printf("Warning: routes and queues will dial in context %s, but the phones dial in %s.\n", given[0], contexts[0])
	}
}

// isSelected reports whether --dns, if it is given, has a phone.
func (d *draft) isSelected(phone inventory.Device) bool {
	return d.DNs == "" || slices.ContainsFunc(list(d.DNs), func(item string) bool { return setting.HasNumber(item, phone.Number) })
}

// managerOptions returns the login and the TLS settings for one address.
func (d *draft) managerOptions(address string) (o ami.Options, err error) {
	o = ami.Options{User: d.User, Secret: d.password}
	if d.TLS {
		if o.TLS, err = tlsfiles.Client(d.CAFile, "", ""); err != nil {
			return o, err
		}
		o.TLS.ServerName, _ = splitAddress(address)
	}
	return o, nil
}

func (d *draft) readLists(ctx context.Context, address string) (inventory.Lists, error) {
	ctx, cancel := context.WithTimeout(ctx, discoveryTimeout)
	defer cancel()
	o, err := d.managerOptions(address)
	if err != nil {
		return nil, err
	}
	conn, err := d.sys.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return inventory.Read(ctx, conn, o)
}

// selectTenant also accepts a context without hints, such as FreePBX's from-internal, if there is only one tenant.
func (d *draft) selectTenant(lists inventory.Lists, contexts string) (inventory.Lists, error) {
	tenant, err := lists.OfTenant(list(contexts))
	if errors.Is(err, inventory.ErrNoHints) {
		if all, ambiguous := lists.OfTenant(nil); ambiguous == nil {
			tenant, err = all, nil
		}
	}
	if err != nil {
		return nil, inputError(err.Error())
	}
	d.Context = contexts
	return d.skipQueues(tenant, lists.UnassignedQueues(list(contexts))), nil
}

// skipQueues removes queues of an unknown tenant, because their DNs would show this tenant's clients
// another's callers.
func (d *draft) skipQueues(tenant inventory.Lists, queues []string) inventory.Lists {
	if d.DNs+d.Queues == "" && len(queues) > 0 {
		d.printf("Skipped the queues %s, because no member shows their tenant.\n", quoteAll(queues))
		d.printf("Add this tenant's with linkctl dn add QUEUE kind=acd.\n")
	}
	return slices.DeleteFunc(tenant, func(m *ami.Message) bool { return slices.Contains(queues, m.Get("Queue")) })
}

// adopt takes the devices that a configuration file can name.
func (d *draft) adopt(devices []inventory.Device) {
	counts := make(map[string]int)
	taken := make(map[string]bool)
	usable := func(name string) bool {
		if taken[name] || len(config.DN{Number: name}.Warnings()) > 0 {
			d.printf("Skipped %q: it is not a valid DN or alias, or another DN already uses it.\n", name)
			return false
		}
		taken[name] = true
		return true
	}
	for _, device := range devices {
		if !usable(device.Number) {
			continue
		}
		aliases := slices.DeleteFunc(device.Aliases, func(name string) bool { return !usable(name) })
		dn := config.DN{Number: device.Number, Kind: device.Kind, Aliases: aliases, DisplayName: device.DisplayName}
		if len(config.DN{Number: dn.Number, DisplayName: dn.DisplayName}.Warnings()) > 0 {
			d.printf("Skipped the display name of %s: it is too long.\n", dn.Number)
			dn.DisplayName = ""
		}
		d.dns = append(d.dns, dn)
		counts[device.Kind]++
	}
	d.printf("%s lists %s and %s.\n", products[d.protocol].name, plural(counts["station"], "phone"), plural(counts["acd"], "queue"))
}

func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

func (d *draft) secretLine() string { return "secret = " + strings.ReplaceAll(d.password, ";", `\;`) }

// managerSection is the text for manager.conf.
func (d *draft) managerSection(ctx context.Context, secretLine string) string {
	return fmt.Sprintf(`[general](+)
; If AMI listens only on 127.0.0.1, set bindaddr = 0.0.0.0, and let the firewall admit only the nodes.
timestampevents = yes
; If channelvars is already set, add this value to its list instead.
channelvars=CALLERID(num-pres)

[%s]
%s
writetimeout = 5000
deny = 0.0.0.0/0
deny = ::/0
%sread = system,call,agent,dialplan
write = call,agent,originate,reporting
; Omit the next line before Asterisk 18.26, 20.11, 21.6 and 22.1.
eventfilter(action(exclude),name(Newexten)) =
`, d.User, secretLine, d.admitted(ctx, d.layout, d.links, permitLines))
}

// printManagerSection shows the secret only if the user does not know it yet.
func (d *draft) printManagerSection(ctx context.Context) {
	switch {
	case d.dialplan.FreePBX:
		d.printf("\nCompare user %s in FreePBX's manager_custom.conf with these settings", d.User)
	case d.loggedIn:
		d.printf("\nCompare user %s in Asterisk's manager.conf with these settings", d.User)
	default:
		d.printf("\nAppend this to Asterisk's manager.conf (FreePBX: manager_custom.conf)")
	}
	secretLine := "; " + d.layout.managerConf() + " has this section with its secret line"
	if d.generated {
		secretLine = d.secretLine()
	}
	d.printf(",\nand run asterisk -rx 'manager reload':\n\n%s\n", d.managerSection(ctx, secretLine))
	d.sectionShown = true
}

// accessLines are the formats of a switch's access list, for a prefix and for a host whose address is unknown.
type accessLines struct{ allow, missing string }

var permitLines = accessLines{allow: "permit = %s\n", missing: "; add a permit line with %s\n"}

// admitted returns the lines for the voters, and for this host, from which linkd init logs in.
func (r *run) admitted(ctx context.Context, l *layout, links []string, format accessLines) (lines string) {
	var ips []netip.Addr
	for _, link := range links {
		host, _ := splitAddress(link)
		for _, ip := range r.sys.addresses(ctx, host) {
			ips = append(ips, r.sys.source(ip))
		}
	}
	if l.inPlace && !slices.ContainsFunc(ips, netip.Addr.IsValid) {
		return fmt.Sprintf(format.missing, "this host's address")
	}
	for _, n := range l.voters() {
		if found := r.sys.addresses(ctx, n.host); len(found) == 0 {
			lines += fmt.Sprintf(format.missing, "the address of "+n.host)
		} else if !l.inPlace {
			ips = append(ips, found...)
		}
	}
	slices.SortFunc(ips, netip.Addr.Compare)
	for _, ip := range slices.Compact(ips) {
		if ip.IsValid() {
			lines += fmt.Sprintf(format.allow, netip.PrefixFrom(ip, ip.BitLen()))
		}
	}
	return lines
}
