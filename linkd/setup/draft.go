package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/cstalink/profile"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/linkd/setup/probe"
)

const (
	asterisk   = "asterisk"
	freeswitch = "freeswitch"
	csta       = "csta"
	broadworks = "broadworks"

	switchName = "pbx"
)

// products describe the switches of each protocol.
var products = map[string]struct {
	name  string
	port  int    // the usual one; 0: there is none
	lists string // the interface that lists its phones and queues; empty: it has none
}{
	asterisk:   {"Asterisk", 5038, "Manager Interface (AMI)"},
	freeswitch: {"FreeSWITCH", 8021, "event socket"},
	csta:       {name: "CSTA"},
	broadworks: {name: "BroadWorks", port: 443},
}

// listsDNs reports whether the DNs can be discovered.
func (d *draft) listsDNs() bool { return products[d.protocol].lists != "" }

// draft collects the switch and the clients of a new cluster.
type draft struct {
	*run
	layout *layout

	name      string // of the switch
	protocol  string
	links     []string        // addresses, the best first
	linkSites []string        // the site of each link, or empty
	topology  topology        // of links
	settings  []probe.Setting // that the probe recommends
	dialplan  probe.Dialplan  // of an Asterisk

	// With --island, siteSwitches take the place of this draft's own switch. Each has a site, and
	// the ID of its island node unless that site keeps the quorum.
	siteSwitches []*draft
	site, island string

	// needsPassword: none may be generated, because each host would get another.
	needsPassword bool

	password  string
	generated bool // password
	loggedIn  bool
	// sectionShown: the text for the switch's configuration has been printed.
	sectionShown bool
	phoneContext string // in which most of an Asterisk's phones dial; empty: unknown

	ranges    []config.Range
	dns       []config.DN
	clients   []auth.Known
	listeners []listener
}

// switches returns the drafts of the switches that the files get.
func (d *draft) switches() []*draft {
	if len(d.siteSwitches) > 0 {
		return d.siteSwitches
	}
	return []*draft{d}
}

func (d *draft) askSwitch(ctx context.Context) error {
	var given string
	for protocol, addresses := range map[string]string{asterisk: d.Asterisk, freeswitch: d.FreeSWITCH, csta: d.CSTA, broadworks: d.BroadWorks} {
		if addresses != "" && given != "" {
			return invalid("specify only one of --asterisk, --freeswitch, --csta and --broadworks; add more switches later with linkd edit --add-switch")
		} else if addresses != "" {
			d.protocol, given = protocol, addresses
		}
	}
	if err := d.ask(ctx, question{given: d.protocol, prompt: "Switch: asterisk, freeswitch, csta or broadworks", fallback: asterisk, accept: func(answer string) error {
		if d.protocol = strings.ToLower(answer); products[d.protocol].name == "" {
			return invalid("answer asterisk, freeswitch, csta or broadworks")
		}
		return nil
	}}); err != nil {
		return err
	}
	if err := cmp.Or(d.checkFlagsApply(), d.checkIslandFlags()); err != nil {
		return err
	}
	q := question{flag: d.protocol, given: given, prompt: "Switch address, or several in order of priority", accept: d.setLinks}
	if p := products[d.protocol]; d.listsDNs() {
		q.prompt = "Address of " + p.name + "'s " + p.lists + ", or one for each server"
		if d.layout.inPlace {
			q.fallback = joinAddress("127.0.0.1", p.port)
		}
	}
	if err := d.ask(ctx, q); err != nil {
		return err
	}
	return d.askTLS(ctx)
}

// mustProbe reports whether --probe is given.
func (d *draft) mustProbe() bool { return d.Probe != nil && *d.Probe }

// checkFlagsApply rejects flags that the protocol would ignore, and values that it does not know.
func (d *draft) checkFlagsApply() error {
	for _, f := range []struct {
		name, value string
		protocols   []string
	}{
		{"profile", d.Profile, []string{csta}}, {"login-file", d.LoginFile, []string{csta}}, {"user", d.User, []string{asterisk, csta, broadworks}},
		{"queues-conf", d.QueuesConf, []string{asterisk}}, {"context", d.Context, []string{asterisk, freeswitch}}, {"domain", d.Domain, []string{broadworks, freeswitch}},
	} {
		if f.value != "" && !slices.Contains(f.protocols, d.protocol) {
			return invalid("--%s applies only with --%s", f.name, strings.Join(f.protocols, " or --"))
		}
	}
	if err := d.checkTrialFlags(); err != nil {
		return err
	}
	if d.HotStandby && (d.protocol != broadworks || cmp.Or(d.Standby, "hot") != "hot") {
		return invalid("--hot-standby applies only with --broadworks, and not with --standby warm or cold")
	}
	if d.SameServer && !d.listsDNs() {
		return invalid("--same-server applies only with --asterisk or --freeswitch")
	}
	if d.Standby != "" && !slices.Contains([]string{"hot", "warm", "cold"}, d.Standby) {
		return invalid("--standby is %q: use hot, warm or cold", d.Standby)
	}
	if !isPlainText(d.Context + d.Domain + d.LoginFile + d.CAFile) {
		return invalid("--context, --domain, --login-file and --tls-ca must be UTF-8 without control characters")
	}
	for _, given := range [][2]string{{"domain", d.Domain}, {"context", d.Context}} {
		if d.protocol == freeswitch && given[1] != "" && !setting.IsDomain(given[1]) {
			return invalid("--%s is %q: use only letters, digits, '.', '_' and '-'", given[0], given[1])
		}
	}
	return d.setProfile(d.Profile)
}

func (d *draft) setProfile(name string) error {
	if choices := profile.Name("").Choices(); name != "" && !slices.Contains(choices, name) {
		return invalid("there is no profile %q: use one of %s", name, strings.Join(choices, ", "))
	}
	d.Profile = name
	return nil
}

func (d *draft) setLinks(text string) error {
	d.links, d.linkSites = nil, nil
	for _, item := range list(text) {
		at, err := parseLocation(item)
		if err != nil {
			return err
		}
		host, port := at.host, cmp.Or(at.port, products[d.protocol].port)
		if port == 0 {
			return invalid("%s has no port: write it as in %s", item, joinAddress(host, 1040))
		}
		address := joinAddress(host, port)
		if err := d.layout.checkReachable(address); err != nil {
			return invalid("%v: use an address that every node can reach", err)
		}
		if d.listsDNs() && !d.SameServer && !d.mustProbe() && slices.Contains(d.links, address) {
			return invalid("%s is listed twice: name each server once, or use --same-server", address)
		}
		d.links = append(d.links, address)
		d.linkSites = append(d.linkSites, at.site)
	}
	if len(d.links) == 0 {
		return invalid("the switch needs an address")
	}
	return d.checkIslandLinks()
}

func (d *draft) askTLS(ctx context.Context) (err error) {
	_, port := splitAddress(d.links[0])
	d.TLS = d.TLS || d.CAFile != "" || d.protocol == broadworks && port == 443
	if usual := d.listsDNs() && port == products[d.protocol].port; d.interview && !d.TLS && !usual {
		if d.TLS, err = d.confirm(ctx, "Does that port use TLS?", "n"); err != nil {
			return err
		}
	}
	if !d.TLS {
		return nil
	}
	return d.ask(ctx, question{flag: "tls-ca", given: d.CAFile, prompt: "CA certificate file for the switch (empty: this host's trusted CAs)", accept: func(path string) error {
		d.CAFile = path
		return checkReadable(path)
	}})
}

func checkReadable(path string) error {
	if _, err := os.ReadFile(path); path != "" && err != nil {
		return inputError(err.Error())
	}
	return nil
}

func (d *draft) askDNs(ctx context.Context) error {
	if err := d.askKind(ctx, question{flag: "dns", given: d.DNs, prompt: "DNs of the phones, such as 1000-1099,2000", essential: true}, "station"); err != nil {
		return err
	}
	return d.askKind(ctx, question{flag: "queues", given: d.Queues, prompt: "DNs of the queues (ACD), if any"}, "acd")
}

// askKind adds numbers and ranges of one kind.
func (d *draft) askKind(ctx context.Context, q question, kind string) error {
	ranges, dns := d.ranges, d.dns
	q.accept = func(text string) error {
		d.ranges, d.dns = slices.Clone(ranges), slices.Clone(dns)
		for _, item := range list(text) {
			if isIPAddress(item) {
				return invalid("%s is an IP address, but DNs are directory numbers, such as 1000-1099", item)
			}
			if from, to, ok := strings.Cut(item, "-"); ok && isNumeric(strings.TrimLeft(from, "+*#")) && isNumeric(strings.TrimLeft(to, "+*#")) {
				d.ranges = append(d.ranges, config.Range{From: from, To: to, Kind: kind})
			} else {
				d.dns = append(d.dns, config.DN{Number: item, Kind: kind})
			}
		}
		_, _, err := d.check()
		return err
	}
	return d.ask(ctx, q)
}

func (d *draft) askClients(ctx context.Context) error {
	trusted := slices.Clone(d.layout.proxies) // a proxy can claim any address, and an edge holds the cluster secret
	for _, n := range d.layout.nodes[len(d.layout.voters()):] {
		for _, ip := range d.sys.addresses(ctx, n.host) {
			trusted = append(trusted, ip.String())
		}
	}
	slices.Sort(trusted)
	if err := d.ask(ctx, question{
		flag: "clients", given: d.Clients, prompt: "IP addresses of CTI clients, if any", fallback: strings.Join(slices.Compact(trusted), ","), accept: d.setClients,
	}); err != nil {
		return err
	}
	if len(d.clients) == 0 && d.Listeners == "" {
		return nil
	}
	return d.ask(ctx, question{flag: "listeners", given: d.Listeners, prompt: "Client protocols: any of csta, cisco, ivr and app (JSON)", fallback: csta, accept: func(text string) (err error) {
		d.listeners, err = parseListeners(text)
		return err
	}})
}

func (d *draft) setClients(text string) error {
	d.clients = parseClients(text, func(number int, _ string) string { return fmt.Sprint("client", number) })
	_, _, err := d.check()
	return err
}

// parseClients reads items of the form [NAME=]ADDRESS. Items with one name are one client.
func parseClients(text string, defaultName func(number int, address string) string) (all []auth.Known) {
	for _, item := range list(text) {
		name, address, named := strings.Cut(item, "=")
		if !named {
			name, address = defaultName(len(all)+1, item), item
		}
		if ip, err := netip.ParseAddr(strings.Trim(address, "[]")); err == nil {
			address = ip.String()
		}
		all = addAddress(all, name, address)
	}
	return all
}

func addAddress(all []auth.Known, name, address string) []auth.Known {
	i := slices.IndexFunc(all, func(c auth.Known) bool { return c.Name == name })
	if i < 0 {
		return append(all, auth.Known{Name: name, Addresses: []string{address}})
	}
	all[i].Addresses = append(all[i].Addresses, address)
	return all
}

func (d *draft) hasListener(kind string) bool {
	return slices.ContainsFunc(d.listeners, func(l listener) bool { return l.Kind == kind })
}

// hasAppClient reports whether the files get a client for applications, which need a token to control calls.
func (d *draft) hasAppClient() bool {
	return d.hasListener(app) && !slices.ContainsFunc(d.clients, func(k auth.Known) bool { return k.Name == appClient })
}

// examineSwitches completes each switch of a new cluster.
func (d *draft) examineSwitches(ctx context.Context) error {
	for _, sw := range d.switches() {
		if d.Island {
			d.printf("Site %s has switch %s at %s.\n", sw.site, sw.name, strings.Join(sw.links, ", "))
		}
		if err := sw.examine(ctx); err != nil {
			return err
		}
		if err := sw.askDomain(ctx); err != nil {
			return err
		}
	}
	return nil
}

// examine completes the switch's DNs and settings.
func (d *draft) examine(ctx context.Context) error {
	if err := d.obtainDNs(ctx); err != nil {
		return err
	}
	return d.takeWrapUpTimes()
}

// obtainDNs obtains the DNs and the switch's settings, from the switch if the user permits it.
func (d *draft) obtainDNs(ctx context.Context) error {
	if d.listsDNs() && d.DNs == "" {
		if err := d.connect(ctx); err != nil {
			return err
		}
		if len(d.dns) > 0 {
			return d.addQueues(ctx)
		}
		return d.askDNs(ctx)
	}
	if err := d.askDNs(ctx); err != nil || d.protocol == broadworks && !d.mustProbe() {
		return err
	}
	return d.connect(ctx)
}

// addQueues adds the queues of the flag to the discovered DNs.
func (d *draft) addQueues(ctx context.Context) error {
	if d.Queues == "" {
		return nil
	}
	d.dns = slices.DeleteFunc(d.dns, func(dn config.DN) bool { return slices.Contains(list(d.Queues), dn.Number) })
	return d.askKind(ctx, question{flag: "queues", given: d.Queues}, "acd")
}

// connect examines the switch with permission. At a terminal, a failure can be retried or skipped.
func (d *draft) connect(ctx context.Context) error {
	if _, _, err := d.check(); err != nil {
		return err
	}
	examine := d.probeCSTA
	prompt := "The probe logs in and monitors the DNs to choose the profile and standby mode. It controls no calls,\n" +
		"but uses as many licences as the cluster will. Probe " + d.links[0] + " now?"
	if d.protocol == broadworks {
		examine = d.probeXSPs
		prompt = "The probe logs in. For several nodes, it also makes the subscriptions that hot standby needs,\n" +
			"and deletes them again. It controls no calls. Probe " + d.links[0] + " now?"
	}
	if d.listsDNs() {
		examine = map[string]func(context.Context) error{asterisk: d.discover, freeswitch: d.discoverTenant}[d.protocol]
		prompt = "Log in to " + products[d.protocol].name + " at " + strings.Join(d.servers(), " and ") + " now, and list its phones and queues?"
	}
	switch {
	case d.Probe != nil && !*d.Probe, d.Probe == nil && d.sys.Terminal == nil:
		return nil
	case d.Probe != nil && d.generated:
		return invalid("--probe needs the user's password: %s", d.passwordSources())
	case d.Probe != nil:
		return examine(ctx)
	case d.generated:
		d.printManagerSection(ctx)
	}
	for fallback := "y"; ; fallback = "" {
		if yes, err := d.confirm(ctx, prompt, fallback); !yes {
			return err
		}
		if fallback == "" && d.password != "" && !d.generated {
			if err := d.askPassword(ctx, "Password (empty: unchanged)"); err != nil {
				return err
			}
		}
		err := examine(ctx)
		if err == nil || ctx.Err() != nil || errors.Is(err, ErrInput) {
			return err
		}
		d.printf("  %v\n", err)
		prompt = "Try again? Otherwise the files are written without this step."
	}
}

// check writes the draft as the base configuration, and validates it with the files that it names.
func (d *draft) check() (path string, c *config.Config, err error) {
	text, err := d.render()
	if err != nil {
		return "", nil, err
	}
	path = filepath.Join(d.scratch, fileName)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		return "", nil, err
	}
	c, err = config.Check(path)
	return path, c, withoutPositions(err)
}
