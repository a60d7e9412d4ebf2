package config

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/internal/setting"
)

// Change is one difference between what there is and what a file wants.
type Change struct {
	Action string // add, change or remove
	What   string // switch "pbx" link "a"
	How    string // priority 1 -> 2
}

// Over adds to what a file says what it doesn't speak of: a kind of block that isn't there at
// all, and the DNs of a switch for which it names none.
func (s *Shared) Over(now *Shared) *Shared {
	out := &Shared{Clients: s.Clients, Switches: slices.Clone(s.Switches), Limits: cmp.Or(s.Limits, now.Limits), Timers: cmp.Or(s.Timers, now.Timers)}
	if len(out.Clients) == 0 {
		out.Clients = now.Clients
	}
	if len(out.Switches) == 0 {
		out.Switches = slices.Clone(now.Switches)
	}
	for i := range out.Switches {
		sw := &out.Switches[i]
		if j := slices.IndexFunc(now.Switches, func(o Switch) bool { return o.Name == sw.Name }); j >= 0 && len(sw.DNs)+len(sw.Ranges) == 0 {
			sw.DNs, sw.Ranges = now.Switches[j].DNs, now.Switches[j].Ranges
		}
	}
	longest := out.MonitorRelease()
	for i := range out.Switches {
		out.Switches[i].MonitorRelease = longest
	}
	return out
}

// MonitorRelease is the longest of all switches: the cluster has one for all.
func (s *Shared) MonitorRelease() (longest time.Duration) {
	for _, sw := range s.Switches {
		longest = max(longest, sw.MonitorRelease)
	}
	return longest
}

// WithoutDNs is a copy that speaks of no DN.
func (s *Shared) WithoutDNs() *Shared {
	out := *s
	out.Switches = slices.Clone(s.Switches)
	for i := range out.Switches {
		out.Switches[i].DNs, out.Switches[i].Ranges = nil, nil
	}
	return &out
}

// Changes lists what has to change for s to become to.
func (s *Shared) Changes(to *Shared) (all []Change) {
	all, _ = s.ChangesContext(context.Background(), to)
	return all
}

// ChangesContext is Changes with cancellation. Its only error is ctx.Err().
func (s *Shared) ChangesContext(ctx context.Context, to *Shared) (all []Change, err error) {
	compare(ctx, "change", "", reflect.ValueOf(s).Elem(), reflect.ValueOf(to).Elem(), func(c Change) { all = append(all, c) })
	return all, ctx.Err()
}

// compare tells the differences between two structs of one type: first their settings, then
// the blocks in them. What is added is compared with what nobody has set.
func compare(ctx context.Context, action, where string, a, b reflect.Value, tell func(Change)) {
	was, is := setting.Fields(a), setting.Fields(b)
	if how := settingsThatDiffer(action, was, is); how != "" || action != "change" {
		tell(Change{action, where, how})
	}
	for i, f := range was {
		from, to := f.Value, is[i].Value
		switch {
		case !f.Block || from.Kind() == reflect.Slice && isDN(from.Type().Elem()):
		case from.Kind() == reflect.Slice:
			compareBlocks(ctx, where, f.Name, from, to, tell)
		case from.Kind() == reflect.Pointer && from.IsNil() && to.IsNil():
		case from.Kind() == reflect.Pointer:
			compare(ctx, "change", strings.TrimSpace(where+" "+f.Name), orUsual(from), orUsual(to), tell)
		}
	}
	if from, ok := a.Interface().(Switch); ok {
		to := b.Interface().(Switch)
		if from.sharesTLS() && !from.TLSApplied && to.TLSApplied {
			tell(Change{"change", where, "tls and tls_server_name take effect"})
		}
		compareDNs(ctx, where, from, to, tell)
	}
}

func settingsThatDiffer(action string, was, is []setting.Field) string {
	var how []string
	for i, f := range was {
		switch {
		case f.Block || f.Label || f.Name == "" || f.Tag.Get("own") != "" || sameValue(f.Value, is[i].Value):
		case action == "add":
			how = append(how, f.Name+" "+shownAs(is[i]))
		default:
			how = append(how, fmt.Sprintf("%s %s -> %s", f.Name, shownAs(f), shownAs(is[i])))
		}
	}
	return strings.Join(how, ", ")
}

// orUsual is what a pointer leads to, or what it would lead to if nothing were set.
func orUsual(p reflect.Value) reflect.Value {
	if p.IsNil() {
		return fresh(reflect.New(p.Type().Elem()).Elem())
	}
	return p.Elem()
}

func shownAs(f setting.Field) string {
	switch kind := f.Value.Kind(); {
	case kind == reflect.String && f.Value.Len() == 0:
		return "none"
	case kind == reflect.Slice && f.Value.Len() == 0:
		return "unset" // a client without dns or may has every DN and the default rights
	}
	return literal(f)
}

// compareBlocks tells of blocks that have a name.
func compareBlocks(ctx context.Context, where, kind string, a, b reflect.Value, tell func(Change)) {
	byName := func(all reflect.Value) map[string]reflect.Value {
		m := make(map[string]reflect.Value)
		for i := range all.Len() {
			for _, f := range setting.Fields(all.Index(i)) {
				if f.Label {
					m[f.Value.String()] = all.Index(i)
				}
			}
		}
		return m
	}
	was, is := byName(a), byName(b)
	both := maps.Clone(was)
	maps.Copy(both, is)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		what := strings.TrimSpace(fmt.Sprintf("%s %s %q", where, kind, name))
		from, had := was[name]
		to, has := is[name]
		switch {
		case !has:
			tell(Change{"remove", what, ""})
		case !had:
			compare(ctx, "add", what, fresh(reflect.New(to.Type()).Elem()), to, tell)
		default:
			compare(ctx, "change", what, from, to, tell)
		}
	}
}

// compareDNs tells of DNs, neighbours that change alike in one line.
func compareDNs(ctx context.Context, where string, a, b Switch, tell func(Change)) {
	var last Change
	from, to, n := "", "", 0
	flush := func() {
		if n > 1 {
			last.What = fmt.Sprintf("%s dn %s to %s (%d)", where, from, to, n)
		} else {
			last.What = fmt.Sprintf("%s dn %s", where, from)
		}
		if n > 0 {
			tell(last)
		}
		n = 0
	}
	var c Change
	var before [2]DN // the pair that c describes: most neighbours change in the same way
	usual := setting.Of[DN](nil)
	for old, now := range pairs(a.all(), b.all()) {
		if ctx.Err() != nil {
			return
		}
		number, action := cmp.Or(old.Number, now.Number), "change"
		if old.Number == "" {
			action, old = "add", usual
		}
		if now.Number == "" {
			c = Change{Action: "remove"}
		} else if action == "change" && sameSettings(old, now) {
			continue
		} else if c.Action != action || !sameSettings(old, before[0]) || !sameSettings(now, before[1]) {
			before = [2]DN{old, now}
			c = Change{Action: action, How: settingsThatDiffer(action, setting.Fields(reflect.ValueOf(&before[0]).Elem()), setting.Fields(reflect.ValueOf(&before[1]).Elem()))}
		}
		switch {
		case n > 0 && c == last && follows(to, number):
			to, n = number, n+1
		default:
			flush()
			last, from, to, n = c, number, number, 1
		}
	}
	flush()
}

// pairs joins two ordered sequences by number. A DN that one of them lacks is the zero DN.
func pairs(a, b iter.Seq[DN]) iter.Seq2[DN, DN] {
	return func(yield func(DN, DN) bool) {
		next, stop := iter.Pull(a)
		defer stop()
		old, more := next()
		for now := range b {
			for ; more && byNumber(old.Number, now.Number) < 0; old, more = next() {
				if !yield(old, DN{}) {
					return
				}
			}
			var match DN
			if more && old.Number == now.Number {
				match = old
				old, more = next()
			}
			if !yield(match, now) {
				return
			}
		}
		for ; more && yield(old, DN{}); old, more = next() {
		}
	}
}
