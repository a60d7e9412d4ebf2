package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// view is the state that follows from the events of one monitor.
type view struct {
	device      string
	connections map[connection]string // states; other parties' only if an event was about them
	began       map[string]time.Time  // the device's connections, by call
	cleared     map[string]bool       // calls that the device has left by ConnectionCleared
	settings    map[string]string     // without those that are off
}

type connection struct{ call, device string }

// Connection states (ECMA-269 6.1.5).
const (
	null      = ""
	initiated = "initiated"
	alerting  = "alerting"
	connected = "connected"
	hold      = "hold"
	queued    = "queued"
	fail      = "fail"
	reached   = "reached"  // connected at the network interface, beyond which Delivered is optional
	unstated  = "unstated" // a merger brought the device in, and gave no state; connected unless Delivered follows
)

// transitions are the states of its subject connection in which an event may occur, and the state
// that it leads to (ECMA-269 17.2).
var transitions = map[string]struct {
	from []string
	to   string
}{
	"ServiceInitiated":  {[]string{null}, initiated},
	"Originated":        {[]string{null, initiated}, connected},
	"NetworkReached":    {[]string{null}, reached},
	"Delivered":         {[]string{null, queued, reached}, alerting},
	"Queued":            {[]string{null, alerting}, queued},
	"Established":       {[]string{alerting, reached}, connected},
	"Held":              {[]string{connected}, hold},
	"Retrieved":         {[]string{hold}, connected},
	"Failed":            {[]string{null, initiated, alerting, connected, queued, reached}, fail},
	"Diverted":          {[]string{alerting, queued}, null},
	"ConnectionCleared": {[]string{initiated, alerting, connected, hold, queued, fail, reached}, null},
}

func newView(device string) *view {
	return &view{device, map[connection]string{}, map[string]time.Time{}, map[string]bool{}, map[string]string{}}
}

func (v *view) clone() *view {
	return &view{v.device, maps.Clone(v.connections), maps.Clone(v.began), maps.Clone(v.cleared), maps.Clone(v.settings)}
}

func (v *view) own(call string) string { return v.connections[connection{call, v.device}] }

// neverSeen is why the end of a call is illegal on a monitor that has had no other event of it.
const neverSeen = "the monitor never saw the call begin"

// apply applies an event, and returns why it was illegal; empty: it was legal.
func (v *view) apply(m *message) (illegal string) {
	switch _, changesState := transitions[m.name]; {
	case m.name == restart:
		clear(v.connections)
		clear(v.began)
		delete(v.settings, agent)
	case m.merger != nil:
		return v.merge(m)
	case m.setting != "":
		return v.set(m)
	case changesState:
		return v.change(m)
	}
	return ""
}

func (v *view) change(m *message) (illegal string) {
	t, subject := transitions[m.name], connection{m.call, m.subject}
	was, known := v.connections[subject]
	if was == unstated {
		was = valueIf(m.name != "Delivered", connected)
	}
	switch inCall := v.own(m.call) != null; {
	case !inCall && t.to == null:
		return cmp.Or(valueIf(v.cleared[m.call], "the call had ended"), neverSeen)
	case !inCall && m.subject != v.device:
		return "the device is not in that call"
	case m.subject != v.device && m.name == "Delivered" && was == connected: // beyond NetworkReached
	case (known || m.subject == v.device) && !slices.Contains(t.from, was):
		illegal = "the connection was " + cmp.Or(was, "null")
	}
	switch {
	case m.subject == v.device && t.to == null:
		v.leave(m.call)
		v.cleared[m.call] = m.name == "ConnectionCleared"
	case m.subject == v.device:
		v.join(m.call, t.to, m.at)
	case t.to == null:
		delete(v.connections, subject)
	default:
		v.connections[subject] = t.to
	}
	return illegal
}

func (v *view) join(call, state string, at time.Time) {
	if v.own(call) == null {
		v.began[call] = at
	}
	v.connections[connection{call, v.device}] = state
	delete(v.cleared, call)
}

func (v *view) leave(call string) {
	maps.DeleteFunc(v.connections, func(c connection, _ string) bool { return c.call == call })
	delete(v.began, call)
}

func (v *view) merge(m *message) (illegal string) {
	was := null
	for _, call := range m.merger.old {
		was = cmp.Or(v.own(call), was)
		v.leave(call)
	}
	into, stays := m.merger.members[v.device]
	if !stays && m.local != "" && m.subject != v.device { // the event shows that it stays, although the list omits it
		into, stays = m.merger.result, true
	}
	if !stays || m.local == "null" {
		return ""
	}
	v.leave(into)
	v.join(into, cmp.Or(m.local, was, unstated), m.at)
	return valueIf(was == null && m.merger.joins != v.device, "the device is in none of the old calls")
}

func (v *view) set(m *message) (illegal string) {
	value, was := m.value, v.settings[m.setting]
	if m.setting == agent {
		if (was == "") != (value == "LoggedOn") {
			illegal = "the agent was " + cmp.Or(was, loggedOff)
		}
		switch value {
		case loggedOff:
			value = ""
		case "LoggedOn": // ECMA-269 has no such agent state
			value = "NotReady"
		}
	}
	if v.settings[m.setting] = value; value == "" {
		delete(v.settings, m.setting)
	}
	return illegal
}

// restate applies an event that states the present and need not follow from the view.
func (v *view) restate(m *message) {
	if t := transitions[m.name]; t.to != null && m.subject != v.device && m.local != "" && m.local != "null" {
		v.join(m.call, m.local, m.at)
	}
	v.apply(m)
}

// describe lists what the views hold, without call IDs: each call's connections, and the settings.
func describe(views []*view) (all []string) {
	calls := map[string][]string{}
	for _, v := range views {
		for call := range v.began {
			calls[call] = append(calls[call], v.device+" "+strings.Replace(v.own(call), unstated, connected, 1))
		}
		for setting, value := range v.settings {
			all = append(all, fmt.Sprint(v.device, " ", setting, " ", value))
		}
	}
	for _, connections := range calls {
		all = append(all, fmt.Sprint("call ", connections))
	}
	return all
}
