package config

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// The cluster stores more than a hand-written file should contain: the API takes any text for
// a DN's fields. Such values are errors in a node's file, and warnings in a file for apply,
// so that every export can be restored. decoder.doubt makes the distinction.

// maxStoredName is the state machine's limit for a DN or alias, in bytes.
const maxStoredName = 256

func storable(name string) bool {
	return name != "" && len(name) <= maxStoredName && !strings.Contains(name, "\x00")
}

// Warnings lists the values of a DN that the cluster stores but that are probably mistakes.
func (dn DN) Warnings() (all []string) {
	d := &decoder{lenient: true}
	for _, f := range setting.Fields(reflect.ValueOf(&dn).Elem()) {
		switch {
		case f.Value.IsZero():
		case f.IsList():
			d.fit(place{}, f, f.Items(), true)
		case f.Value.Kind() == reflect.String:
			d.fit(place{}, f, []string{f.Value.String()}, true)
		}
	}
	d.checkDN(&dn)
	for _, w := range d.warnings {
		all = append(all, w.Text)
	}
	return all
}

// Size returns the length of the DN's block in an export, in bytes.
func (dn DN) Size() int {
	w := &writer{defaults: make(map[reflect.Type][]setting.Field)}
	w.block("dn", reflect.ValueOf(&dn).Elem(), "  ")
	return w.Len()
}

// MaxSize is a quick upper bound of what the DN adds to an export, in its own block or in a range.
func (dn DN) MaxSize() int {
	const (
		block = len("\n  dn  {\n  }\n") + len("_range") // a range has two DNs or more
		line  = len("    further_routes = []\n")
	)
	size := block + line + maxQuoted(dn.Number)
	for _, text := range []string{dn.UserID, dn.Site, dn.DefaultRoute, dn.DisplayName} {
		if text != "" {
			size += line + maxQuoted(text)
		}
	}
	for _, list := range [][]string{dn.Aliases, dn.OwnerClients, dn.FurtherRoutes, dn.DialledAs} {
		if len(list) > 0 {
			size += line
		}
		for _, text := range list {
			size += maxQuoted(text) + len(", ")
		}
	}
	if dn.Kind != "station" {
		size += line + maxQuoted(dn.Kind)
	}
	if dn.ServiceFrom != "switch" {
		size += line + maxQuoted(dn.ServiceFrom)
	}
	if dn.WrapUp != 0 {
		size += line + maxQuoted(dn.WrapUp.String())
	}
	return size
}

// maxQuoted is an upper bound of the length of Quote's result.
func maxQuoted(text string) int {
	size := len(text) + len(`""`)
	for i := range len(text) {
		if !isPlain(text[i]) {
			size += len(`\u0000`) - 1
		}
	}
	return size
}

// Warnings lists probable mistakes that do not stop a node from starting.
func (c *Config) Warnings() (all []string) {
	d := new(decoder)
	d.checkOwnersExist(c)
	d.checkIslandsExist(c)
	d.checkUnusedOnEdge(c)
	for _, w := range c.Webhooks {
		if w.IgnoresCA() {
			d.warnf(place{}, "webhook %q ignores tls_ca, because its url is not https://: correct the url, or remove tls_ca", w.Name)
		}
	}
	if c.Alarms.SyslogCA != "" && !strings.HasPrefix(c.Alarms.Syslog, "tls://") {
		d.warnf(place{}, "alarms ignores syslog_ca, because syslog is not tls://: correct syslog, or remove syslog_ca")
	}
	for i := range c.Switches {
		d.warnIgnored(&c.Switches[i])
	}
	for _, w := range d.allWarnings() {
		all = append(all, w.Text)
	}
	return append(all, c.Shared().GroupWarnings()...)
}

// checkDN checks the settings of one DN against each other.
func (d *decoder) checkDN(dn *DN) {
	if dn.DefaultRoute != "" && dn.Kind != "route_point" {
		d.doubt(d.at[&dn.DefaultRoute], "dn %q is a %s: default_route is for kind = \"route_point\"", dn.Number, dn.Kind)
	}
	if dn.WrapUp != 0 && dn.Kind != "acd" {
		d.doubt(d.at[&dn.WrapUp], "dn %q is a %s: wrap_up is for kind = \"acd\"", dn.Number, dn.Kind)
	}
	if len(dn.FurtherRoutes) > 0 && dn.DefaultRoute == "" {
		d.doubt(d.at[&dn.FurtherRoutes], "dn %q has further_routes but no default_route: set the first route as default_route", dn.Number)
	}
	if len(dn.OwnerClients) > 0 && dn.ServiceFrom != "client" {
		d.doubt(d.at[&dn.OwnerClients], ownersUnused, dn.title(), dn.ServiceFrom)
	}
}

const ownersUnused = "%s has service_from = %q: owner_clients applies only to service_from = \"client\""

func (dn *DN) title() string   { return fmt.Sprintf("dn %q", dn.Number) }
func (r *Range) title() string { return fmt.Sprintf("dn_range from %s to %s", r.From, r.To) }

// checkDNs checks the DNs and ranges of a switch. switches has the names of all switches.
func (d *decoder) checkDNs(s *Switch, switches map[string]bool) {
	ranges := d.checkRanges(s)
	names := make(map[string]string, len(s.DNs))
	for i := 0; i < len(s.DNs) && !d.stopped(); i++ {
		dn := &s.DNs[i]
		d.checkDN(dn)
		for _, to := range dn.FurtherRoutes {
			if sw, _, other := strings.Cut(to, "/"); other && !switches[sw] {
				d.doubt(d.at[&dn.FurtherRoutes], "dn %q: route %q refers to switch %q, which is not in this file", dn.Number, to, sw)
			}
		}
		claim := func(name string, at place) {
			if other, ok := names[name]; ok {
				d.errorf(at, "dn %q: %q already names dn %q", dn.Number, name, other)
			} else if !storable(name) {
				d.errorf(at, "%.40q cannot name a DN: use 1 to %d bytes without NUL", name, maxStoredName)
			}
			names[name] = dn.Number
		}
		claim(dn.Number, d.at[&dn.Number])
		if dn.UserID != "" {
			claim(xsiusers.Alias(dn.UserID), d.at[&dn.UserID])
		}
		for _, a := range dn.Aliases {
			claim(a, d.at[&dn.Aliases])
			if r := ranges.find(a); r != nil {
				d.errorf(d.at[&dn.Aliases], "dn %q: its alias %q is a DN of the range from %s to %s", dn.Number, a, r.From, r.To)
			}
		}
	}
}

// checkRanges checks the ranges of a switch, and returns them sorted.
func (d *decoder) checkRanges(s *Switch) sortedRanges {
	for i := range s.Ranges {
		r := &s.Ranges[i]
		switch {
		case len(r.From) != len(r.To):
			d.errorf(d.at[&r.To], "%s: from and to need the same number of digits", r.title())
		case r.From > r.To:
			d.errorf(d.at[&r.To], "%s is in descending order: swap from and to", r.title())
		case r.Size() > maxRange:
			d.errorf(d.at[&r.To], "%s holds %d numbers: at most %d are allowed", r.title(), r.Size(), maxRange)
		}
		if len(r.OwnerClients) > 0 && r.ServiceFrom != "client" {
			d.doubt(d.at[&r.OwnerClients], ownersUnused, r.title(), r.ServiceFrom)
		}
	}
	ranges := s.sortedRanges()
	var last *Range // of those so far, the one that ends last
	for _, r := range ranges {
		if last != nil && len(last.From) == len(r.From) && r.From <= last.To {
			pair := []*Range{last, r}
			slices.SortStableFunc(pair, func(a, b *Range) int { return cmp.Compare(d.at[a].line, d.at[b].line) })
			d.errorf(d.at[&pair[1].From], "%s overlaps the one from %s to %s in line %d", pair[1].title(), pair[0].From, pair[0].To, d.at[pair[0]].line)
		}
		if last == nil || byNumber(r.To, last.To) > 0 {
			last = r
		}
	}
	return ranges
}

// checkDNCount enforces MaxDNs without expanding any range.
func (d *decoder) checkDNCount(c *Config) {
	total := 0
	for i := range c.Switches {
		s := &c.Switches[i]
		if total += s.countDNs(); total > MaxDNs {
			d.errorf(d.at[s], "with switch %q the file has %d DNs, and the limit is %d: narrow its ranges", s.Name, total, MaxDNs)
			return
		}
	}
}

// checkOwnersExist warns of owner_clients that match no client block.
func (d *decoder) checkOwnersExist(c *Config) {
	if len(c.Clients) == 0 {
		return
	}
	known := make(map[string]bool)
	for _, k := range c.Clients {
		known[k.Name] = true
	}
	check := func(title func() string, owners *[]string) {
		for _, name := range *owners {
			if !known[name] {
				d.warnf(d.at[owners], "%s: owner_clients names %q, which matches no client block: add client %[2]q { ... }", title(), name)
			}
		}
	}
	for _, s := range c.Switches {
		for i := range s.DNs {
			check(s.DNs[i].title, &s.DNs[i].OwnerClients)
		}
		for i := range s.Ranges {
			check(s.Ranges[i].title, &s.Ranges[i].OwnerClients)
		}
	}
}
