package probe

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"unicode"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/profile"
	"github.com/holdline/holdline/linkd/internal/relay"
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
			row(name, "%s: status %s, %d of %d monitors; first refusal: %s", a.link.Address, a.info.Status, len(a.monitored), len(r.devices), a.refusal)
		default:
			row(name, "%s: status %s, %d of %d monitors", a.link.Address, a.info.Status, len(a.monitored), len(r.devices))
		}
	}
	kind, reason := r.profile()
	if kind != "" {
		row("profile", "%s, %s", kind, reason)
	} else if configured := r.o.Switch.CSTA().Profile; configured != "" {
		row("profile", "%s does not fit this switch: remove it", configured)
	}
	if !r.Usable() {
		_ = table.Flush() // a strings.Builder does not fail
		return out.String() + "\nNo link can be used. Check the addresses, the DNs and the login settings (docs/guides/switch-login.md).\n"
	}
	a := r.attempts[0]
	row("login", "%s", r.login())
	if r.settings.Encoding == relay.BER {
		row("encoding", "BER (ECMA-285), framing %s", cmp.Or(r.settings.Framing, cstaber.FramingLength))
	} else {
		row("edition", "ECMA-323 edition %s", r.edition())
	}
	row("events", "%d in %s", a.events, r.o.Listen)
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

// Setting is a line of a switch block. Its value is in HCL.
type Setting struct{ Name, Value string }

// Settings are the recommended settings of a usable switch, its profile first.
func (r *Report) Settings() (all []Setting) {
	set := func(name, value string) { all = append(all, Setting{name, value}) }
	if kind, _ := r.profile(); kind != "" {
		set("profile", strconv.Quote(string(kind)))
	}
	set("relay", "true")
	if r.settings.Encoding != "" {
		set("encoding", strconv.Quote(r.settings.Encoding))
	}
	set("association", strconv.Quote(r.settings.Association))
	if r.settings.Encoding == relay.BER {
		set("framing", strconv.Quote(string(cmp.Or(r.settings.Framing, cstaber.FramingLength))))
	} else {
		set("edition", r.edition())
	}
	standby, _ := r.standby()
	set("standby", strconv.Quote(standby))
	if spares := r.attempts[1+r.standbys:][:r.spares]; len(spares) > 0 && standby != "cold" {
		set("spares", either(slices.ContainsFunc(spares, r.complete), strconv.Itoa(r.o.Switch.Spares), "0"))
	}
	return all
}

// profile is the profile that fits the switch, and the reason; no name if none does.
func (r *Report) profile() (profile.Name, string) {
	if len(r.attempts) == 0 {
		return "", ""
	}
	a, s := r.attempts[0], &r.settings
	login, _ := os.ReadFile(s.LoginFile) // the attempt has reported an unreadable file
	o := profile.Observed{Configured: s.Profile, Texts: append([]string{string(login), s.ProtocolVersion, s.MonitorPrivate, a.callID}, r.devices...)}
	_, o.Port, _ = net.SplitHostPort(a.link.Address) // no port, no sign
	if a.conn != nil {
		o.Encoding, o.Framing = cmp.Or(s.Encoding, relay.XML), string(cmp.Or(s.Framing, cstaber.FramingLength))
	}
	return profile.Recognise(o)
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

// complete reports whether an association got all monitors that the first one did, if it needs any.
func (r *Report) complete(a *association) bool {
	return a.works() && (r.o.Switch.Standby != "hot" || len(a.monitored) >= len(r.attempts[0].monitored))
}

// standby is the configured value of the setting, or the best lower one that the switch permits, and the reason.
func (r *Report) standby() (value, why string) {
	all := r.attempts[:1+r.standbys]
	switch {
	case slices.ContainsFunc(all, func(a *association) bool { return !a.works() }):
		return "cold", fmt.Sprintf("no: the switch does not accept %d associations on one link", r.o.Nodes)
	case r.o.Switch.Standby != "hot":
		return string(r.o.Switch.Standby), fmt.Sprintf("not tried, because standby is %q", r.o.Switch.Standby)
	case slices.ContainsFunc(all, func(a *association) bool { return !r.complete(a) }):
		return "warm", fmt.Sprintf("no: the switch does not permit %d monitors per DN", r.o.Nodes)
	case r.o.Nodes < 2:
		return "hot", "not tried, because a single node has no standby"
	case len(r.devices) == 0:
		return "hot", fmt.Sprintf("%d associations at once; monitors not tested, because the file has no DNs", len(all))
	}
	return "hot", fmt.Sprintf("yes: %d associations at once, with %d monitors each", len(all), len(all[0].monitored))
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
