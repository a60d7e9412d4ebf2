package probe

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/cstalink/profile"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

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
	if lag := r.lagSetting(); lag > 0 {
		set("monitor_lag", strconv.Quote(lag.String()))
	}
	if limit := r.requestLimit(); limit != config.NewSwitch().MaxOutstanding {
		set("max_outstanding", strconv.Itoa(limit))
	}
	return all
}

// lagSetting rounds the lag up to seconds. A short probe is no reason to lower the configured one.
func (r *Report) lagSetting() time.Duration {
	lag := r.lag()
	if lag <= max(tolerableLag, r.o.Switch.MonitorLag) {
		return r.o.Switch.MonitorLag
	}
	return min(lag.Truncate(time.Second)+time.Second, maxLag)
}

func (r *Report) requestLimit() int {
	limit := r.o.Switch.MaxOutstanding
	for _, a := range r.attempts {
		if a.conn != nil {
			limit = min(limit, a.conn.RequestLimit())
		}
	}
	return limit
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

// complete reports whether an association got all monitors that the first one did, if it needs any.
func (r *Report) complete(a *association) bool {
	return a.works() && (r.o.Switch.Standby != "hot" || len(a.monitored) >= len(r.attempts[0].monitored))
}

// standby is the configured value of the setting, or the best lower one that the switch permits, and the reason.
func (r *Report) standby() (value, why string) {
	all := r.attempts[:1+r.standbys]
	switch {
	case slices.ContainsFunc(all, func(a *association) bool { return !a.works() }):
		return "cold", fmt.Sprintf("no: the switch does not accept %d associations on one link", len(all))
	case r.o.Switch.Standby != "hot":
		return string(r.o.Switch.Standby), fmt.Sprintf("not tried, because standby is %q", r.o.Switch.Standby)
	case r.older.fate == ended:
		return "warm", "no: a new monitor ends the older one"
	case slices.ContainsFunc(all, func(a *association) bool { return !r.complete(a) }):
		return "warm", fmt.Sprintf("no: the switch does not permit %d monitors per DN", len(all))
	case r.o.Nodes < 2:
		return "hot", "not tried, because a single node has no standby"
	case r.standbys == 0:
		return "hot", "not tried, because the trial's budget leaves no room for a standby"
	case len(r.devices) == 0:
		return "hot", fmt.Sprintf("%d associations at once; monitors not tested, because the file has no DNs", len(all))
	}
	return r.standbyByEvents()
}

// standbyByEvents is standby for a switch that has accepted all monitors.
func (r *Report) standbyByEvents() (value, why string) {
	active, compared := r.attempts[0], make(map[string]bool)
	caveat := ""
	for _, a := range r.attempts {
		switch c := a.comparison; {
		case c == nil:
		case c.extra > 0 && c.calls == 0 && a.link == active.link:
			return "warm", "no: only the newest monitor of a DN receives events, so a live system must restart its own"
		case c.fault() != "":
			return "hot", fmt.Sprintf("no: a failover to link %s can lose events: %s", a.link.Name, c.fault())
		case r.complete(a):
			compared[a.link.Name] = compared[a.link.Name] || c.calls > 0
			if c.calls > 0 && !r.hasExternalParty(c) {
				caveat = "; calls with an external party were not compared on every link"
			}
		}
	}
	for _, a := range r.attempts {
		switch sawCall, tried := compared[a.link.Name]; {
		case !tried:
			return "hot", fmt.Sprintf("unknown: link %s did not get all monitors", a.link.Name)
		case !sawCall:
			return "hot", fmt.Sprintf("unknown: no call was seen on link %s; run linkd probe --listen 1m, and meanwhile call DN %s from outside, answer and hang up",
				a.link.Name, r.older.device)
		}
	}
	if r.lag() > maxLag {
		return "hot", fmt.Sprintf("no: monitors lag by more than %s", maxLag)
	}
	return "hot", fmt.Sprintf("yes: %d associations at once, with %d monitors each and the same events%s", 1+r.standbys, len(active.monitored), caveat)
}
