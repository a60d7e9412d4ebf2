package asterisk

import (
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/transport/ami"
)

// AMI shows neither disabledevents nor eventfilter, and the barrier proves only that VarSet arrives.
// Other events imply a call event at the same moment, though. An event type is missing if such
// evidence has no event of that type, for any channel, within evidenceSpan of it.
const evidenceSpan = 2 * time.Second

// callEventTypes are the types that are checked.
var callEventTypes = [...]string{"Newchannel", "Newstate", "DialBegin", "DialEnd", "BridgeEnter", "BridgeLeave", "Hangup"}

// missingEvents finds the call events that Asterisk does not send. Only report may be read without the event lock.
type missingEvents struct {
	last    [len(callEventTypes)]time.Time // by type: when it last arrived
	implied [len(callEventTypes)]time.Time // by type: its first evidence since then
	report  atomic.Pointer[string]
}

// event takes an event before the model does.
func (e *missingEvents) event(p *pbxModel, m *ami.Message, now time.Time) {
	name, recent := m.Event(), now.Add(-evidenceSpan)
	for i, typ := range &callEventTypes {
		switch {
		case name == typ:
			e.last[i], e.implied[i] = now, time.Time{}
		case e.last[i].Before(recent) && e.implied[i].IsZero() && p.implies(m, typ):
			e.implied[i] = now
		}
	}
}

// check updates the report.
func (e *missingEvents) check(now time.Time) {
	var missing []string
	for i, since := range e.implied {
		if !since.IsZero() && now.Sub(since) > evidenceSpan {
			missing = append(missing, callEventTypes[i])
		}
	}
	slices.Sort(missing)
	if len(missing) == 0 {
		e.report.Store(nil)
		return
	}
	e.report.Store(new("Asterisk has calls but sends no " + strings.Join(missing, ", ") +
		" events: remove them from disabledevents and eventfilter in manager.conf, give the user read = call, and restart the link on each node"))
}

// implies reports whether an event is evidence for one of another type that the model lacks.
func (p *pbxModel) implies(m *ami.Message, typ string) bool {
	if m.Event() == "DeviceStateChange" {
		return p.deviceImplies(m, typ)
	}
	id := m.Get("Uniqueid")
	if m.Get("ChannelStateDesc") == "" || p.HasEnded(id) || endpointOf(m.Get("Channel")) == "" {
		return false
	}
	c := p.Channels[id]
	sets := func(name string) bool {
		return m.Event() == "VarSet" && m.Get("Variable") == name && m.Get("Value") != ""
	}
	switch typ {
	case "Newchannel":
		return c == nil
	case "Newstate":
		return c != nil && c.Phase != "Up" && m.Get("ChannelStateDesc") == "Up"
	case "DialBegin":
		return c != nil && !c.WasDialled() && !c.IsListed() && c.Phase == "Down" && m.Event() == "Newstate" && m.Get("ChannelStateDesc") == "Ringing"
	case "DialEnd":
		return sets(dialledPeerVariable)
	case "BridgeEnter":
		return c != nil && c.Bridge == "" && sets(bridgePeerVariable)
	case "BridgeLeave":
		return c != nil && c.Bridge != "" && m.Event() == "Hangup"
	}
	return false
}

// deviceImplies is implies for a phone's state: one that is in use has a channel, and an idle one has none.
func (p *pbxModel) deviceImplies(m *ami.Message, typ string) bool {
	state := m.Get("State")
	busy, idle := typ == "Newchannel" && (state == "INUSE" || state == "RINGING"), typ == "Hangup" && state == "NOT_INUSE"
	endpoint, isSIP := strings.CutPrefix(m.Get("Device"), "PJSIP/")
	if !isSIP || !busy && !idle {
		return false
	}
	for _, c := range p.ChannelsOf(endpoint) {
		if busy || c.Phase == "Up" {
			return idle
		}
	}
	return busy
}
