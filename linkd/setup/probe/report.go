package probe

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// works reports whether an association was still usable at the end.
func (a *association) works() bool {
	return a.conn != nil && a.err == nil && a.info.Status != fsm.StatusDisabled
}

// Usable reports whether a cluster could use the switch.
func (r *Report) Usable() bool {
	return slices.ContainsFunc(r.attempts, func(a *association) bool { return a.works() && (len(a.monitored) > 0 || len(r.devices) == 0) })
}

// String is the report for an engineer. It ends with the settings to use.
func (r *Report) String() string {
	var out strings.Builder
	table := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	row := func(name, format string, args ...any) {
		fmt.Fprintf(table, "  %s\t%s\n", name, strings.Map(printable, fmt.Sprintf(format, args...)))
	}
	fmt.Fprintf(&out, "switch %q\n", r.o.Switch.Name)
	for i, a := range r.attempts {
		name := "link " + a.link.Name
		if i > 0 && i <= r.standbys {
			name += ", standby " + strconv.Itoa(i)
		}
		switch {
		case a.conn == nil:
			row(name, "%s: %v", a.link.Address, a.err)
		case a.err != nil:
			row(name, "%s: associated, then closed: %v", a.link.Address, a.err)
		case a.wanted == 0:
			row(name, "%s: status %s", a.link.Address, a.info.Status)
		case a.refusal != "":
			row(name, "%s: status %s, %d of %d monitors; first refusal: %s", a.link.Address, a.info.Status, len(a.monitored), a.wanted, a.refusal)
		default:
			row(name, "%s: status %s, %d of %d monitors", a.link.Address, a.info.Status, len(a.monitored), a.wanted)
		}
		if a.comparison != nil {
			row("", "%s", a.comparison)
		}
	}
	kind, reason := r.profile()
	if kind != "" {
		row("profile", "%s, %s", kind, reason)
	} else if configured := r.o.Switch.CSTA().Profile; configured != "" {
		row("profile", "%s does not fit this switch: remove it", configured)
	}
	if !r.Usable() {
		if slices.Contains(r.devices, r.o.TestDN) && slices.ContainsFunc(r.attempts, (*association).works) {
			row("test DN", "the switch does not monitor %s, and no other DN was tried: name another with --test-dn", r.o.TestDN)
		}
		_ = table.Flush() // a strings.Builder does not fail
		return out.String() + "\nNo link can be used. Check the addresses, the DNs and the login settings (docs/guides/csta.md).\n"
	}
	a := r.attempts[0]
	row("login", "%s", r.login())
	if r.settings.Encoding == relay.BER {
		row("encoding", "BER (ECMA-285), framing %s", cmp.Or(r.settings.Framing, cstaber.FramingLength))
	} else {
		row("edition", "ECMA-323 edition %s", r.edition())
	}
	row("events", "%d in %s", a.events, r.listened)
	if r.older.device != "" {
		row("older monitor", "%s", r.older)
	}
	row("monitor lag", "%s", r.describeLag())
	row("SnapshotDevice", "%s", either(a.snapshots > 0, "yes", "no ("+cmp.Or(a.snapshotRefusal, "no response")+"): calls cannot be resynchronised after a gap"))
	row("SnapshotCall", "%s", ifSeen(a.listed, a.details, "no: a resync finds only the monitored parties"))
	row("GetAgentState", "%s", either(a.agents, "yes", "no, or none of the tested DNs has an agent"))
	row("linkage IDs", "%s", ifSeen(a.calls, a.linked, "no: after a gap, calls are matched by their parties"))
	_, why := r.standby()
	row("hot standby", "%s", why)
	_ = table.Flush() // a strings.Builder does not fail

	fmt.Fprintf(&out, "\nSettings for switch %q:\n", r.o.Switch.Name)
	for _, s := range r.Settings() {
		fmt.Fprintf(&out, "  %-11s = %s\n", s.Name, s.Value)
	}
	return out.String()
}

func (r *Report) describeLag() string {
	if r.lag() <= tolerableLag && len(r.attempts[0].monitorDelays()) < 2 {
		return "unknown: probe again while one monitored DN calls another"
	}
	return r.lag().Round(time.Millisecond).String()
}

func (r *Report) login() string {
	text := either(r.settings.Association == "explicit", "StartApplicationSession", "none (implicit association)")
	if r.settings.Encoding == relay.BER {
		text = "ACSE association"
	}
	if r.settings.LoginFile != "" {
		text += " with login_file, accepted"
	}
	return text + either(r.settings.TLS, ", over TLS", "")
}

func either(yes bool, a, b string) string {
	if yes {
		return a
	}
	return b
}

// ifSeen answers a question that needs a call to look at.
func ifSeen(calls, with int, no string) string {
	if calls == 0 {
		return "unknown: probe again while a monitored DN has a call"
	}
	return either(with > 0, "yes", no)
}

// printable keeps the switch's text from controlling the terminal.
func printable(r rune) rune {
	if unicode.IsControl(r) {
		return ' '
	}
	return r
}
