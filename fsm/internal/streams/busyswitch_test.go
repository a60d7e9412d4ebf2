package streams_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// busySwitch makes random calls between a few parties, and gives each the lowest free ID. It writes events
// and snapshots as the rig reads them.
type busySwitch struct {
	rnd   *rand.Rand
	now   int64
	calls []*trueCall
	// free is when each ID may be used again: rest after the end of its call, when no monitor has events under it.
	free map[string]int64
	rest int64
	// linkage says that events and snapshots have linkage IDs.
	linkage bool
	// send takes a monitor's copy of an event, and the calls of its IDs.
	send func(via, line string, calls ...*trueCall)
}

var (
	stations  = []string{"100", "200", "300"} // monitored
	outsiders = []string{"900", "+1", "+2"}
)

type trueCall struct {
	id, linkage           string
	calling, called, last string
	parties               []string
	state                 map[string]string
	// returned says that the call has had no monitored party at some time, or has come to a party twice.
	returned bool
	// callerLeft says that a monitor has sent the caller's hang-up.
	callerLeft bool
}

// looksLikeReturn reports whether a later call has come to a monitor as an earlier one with its ID could have.
func (s *busySwitch) looksLikeReturn(earlier, later *trueCall) bool {
	return !s.linkage && later.calling == earlier.calling && (later.returned || later.last != "" || earlier.returned && !earlier.callerLeft)
}

func pick[T any](rnd *rand.Rand, from []T) T { return from[rnd.IntN(len(from))] }

func (s *busySwitch) callsAt(party string) []*trueCall {
	return slices.DeleteFunc(slices.Clone(s.calls), func(c *trueCall) bool { return c.state[party] == "" })
}

func (c *trueCall) set(party, state string) {
	if was, known := c.state[party]; was == "" {
		c.parties, c.returned = append(c.parties, party), c.returned || known
	}
	if c.state[party] = state; state == "" {
		c.parties = slices.DeleteFunc(c.parties, func(p string) bool { return p == party })
	}
}

func (c *trueCall) local(via string) string {
	if c.state[via] == "" {
		return "null"
	}
	return c.state[via]
}

func (c *trueCall) isMonitored() bool {
	return slices.ContainsFunc(c.parties, func(p string) bool { return slices.Contains(stations, p) })
}

// change gives a party a state, or removes it, and sends the event to the monitors of the call.
func (s *busySwitch) change(c *trueCall, party, state, event, details string) {
	c.set(party, state)
	if s.linkage && event != "ConnectionCleared" {
		details += " linkage=" + c.linkage
	}
	for _, via := range stations {
		if via == party || c.state[via] != "" {
			s.send(via, fmt.Sprintf("%s %s/%s local=%s %s", event, c.id, party, c.local(via), details), c)
		}
	}
}

func (c *trueCall) details(cause string) string {
	text := fmt.Sprintf("calling=%s called=%s cause=%s", c.calling, c.called, cause)
	if c.last != "" {
		text += " last=" + c.last
	}
	return text
}

// dial makes a call. announce receives it before its first event.
func (s *busySwitch) dial(from, to string, announce func(*trueCall)) {
	c := &trueCall{linkage: fmt.Sprint("at", s.now), calling: from, called: to, state: map[string]string{}}
	for n := 1; c.id == ""; n++ {
		id := fmt.Sprint("c", n)
		if s.free[id] < s.now && !slices.ContainsFunc(s.calls, func(c *trueCall) bool { return c.id == id }) {
			c.id = id
		}
	}
	cause := "newCall"
	for _, other := range s.callsAt(from) {
		if cause = "consultation"; other.state[from] == "connected" {
			s.change(other, from, "hold", "Held", "")
		}
	}
	s.calls = append(s.calls, c)
	announce(c)
	s.change(c, from, "initiated", "ServiceInitiated", "cause="+cause)
	s.change(c, from, "connected", "Originated", c.details(cause))
	if s.rnd.IntN(6) == 0 {
		s.change(c, to, "fail", "Failed", c.details("busy"))
	} else {
		s.change(c, to, "alerting", "Delivered", c.details(cause))
	}
}

func (s *busySwitch) hangUp(c *trueCall, party string) {
	c.callerLeft = c.callerLeft || party == c.calling && c.isMonitored()
	s.change(c, party, "", "ConnectionCleared", "cause=normalClearing")
	if len(c.parties) == 1 {
		s.hangUp(c, c.parties[0])
	} else if len(c.parties) == 0 {
		s.end(c)
	}
}

func (s *busySwitch) end(c *trueCall) {
	s.calls = slices.DeleteFunc(s.calls, func(o *trueCall) bool { return o == c })
	s.free[c.id] = s.now + s.rest
}

func (s *busySwitch) divert(c *trueCall, from, to string) {
	s.change(c, from, "", "Diverted", c.details("redirected")+" to="+to)
	c.last = from
	s.change(c, to, "alerting", "Delivered", c.details("redirected"))
}

// transferBlindly makes a single-step transfer. The party that stays becomes the caller.
func (s *busySwitch) transferBlindly(c *trueCall, from, to string) {
	c.set(from, "")
	c.calling, c.last = c.parties[0], from
	for _, via := range stations {
		if via == from || via == c.calling {
			s.send(via, fmt.Sprintf("Transferred %s/%s other=%s list=%[1]s/%[4]s local=%s", c.id, from, to, c.calling, c.local(via)), c)
		}
	}
	s.change(c, to, "alerting", "Delivered", c.details("singleStepTransfer"))
}

// merge makes a transfer or a conference. The result has the ID of either call.
func (s *busySwitch) merge(controller string, primary, consultation *trueCall, event string) {
	all := slices.DeleteFunc(slices.Concat(primary.parties, consultation.parties), func(p string) bool { return p == controller })
	if len(slices.Compact(slices.Sorted(slices.Values(all)))) < len(all) {
		return
	}
	result, retired := primary, consultation
	if s.rnd.IntN(2) == 0 {
		result, retired = consultation, primary
	}
	var list []string
	for _, old := range []*trueCall{primary, consultation} {
		for _, p := range old.parties {
			if p != controller || event == "Conferenced" {
				list = append(list, fmt.Sprintf("%s/%s<%s/%[2]s", result.id, p, old.id))
			}
		}
	}
	for _, p := range retired.parties {
		result.set(p, retired.state[p])
	}
	if result.set(controller, "connected"); event == "Transferred" {
		result.set(controller, "")
		if result.last = controller; result.calling == controller && s.rnd.IntN(2) == 0 {
			result.calling = result.parties[0]
		}
	}
	line := fmt.Sprintf("%s %s/%s second=%s/%[3]s other=%[5]s list=%s", event, primary.id, controller, consultation.id, all[len(all)-1], strings.Join(list, ","))
	if s.linkage {
		line += " linkage=" + result.linkage
	}
	for _, via := range stations {
		if via == controller || result.state[via] != "" {
			s.send(via, line+" local="+result.local(via), primary, consultation)
		}
	}
	s.end(retired)
}

// move lets one party do something. See dial for announce.
func (s *busySwitch) move(announce func(*trueCall)) {
	for _, c := range s.calls {
		c.returned = c.returned || !c.isMonitored()
	}
	everyone := slices.Concat(stations, stations, outsiders)
	party, other := pick(s.rnd, everyone), pick(s.rnd, everyone)
	calls, internal := s.callsAt(party), party[0] != '+'
	reachable := other != party && (other[0] != '+' || internal && len(s.callsAt(other)) == 0)
	if len(calls) == 0 {
		if reachable {
			s.dial(party, other, announce)
		}
		return
	}
	c := calls[len(calls)-1]
	failed := slices.ContainsFunc(c.parties, func(p string) bool { return c.state[p] == "fail" })
	switch state, n := c.state[party], s.rnd.IntN(6); {
	case failed:
		s.hangUp(c, c.calling)
	case n == 0:
		s.hangUp(c, party)
	case state == "alerting" && n == 1 && internal:
		if reachable && c.state[other] == "" {
			s.divert(c, party, other)
		}
	case state == "alerting":
		s.change(c, party, "connected", "Established", c.details("normal"))
	case state == "hold":
		s.change(c, party, "connected", "Retrieved", "")
	case len(calls) > 1 && calls[0].state[party] == "hold" && c.calling == party:
		s.merge(party, calls[0], c, pick(s.rnd, []string{"Transferred", "Transferred", "Conferenced"}))
	case n == 1 && internal && reachable && len(c.parties) == 2 && c.state[other] == "":
		s.transferBlindly(c, party, other)
	case len(calls) == 1 && internal && reachable:
		s.dial(party, other, announce)
	}
}

// snapshot lists a device's calls.
func (s *busySwitch) snapshot(device string) (calls []string) {
	for _, c := range s.callsAt(device) {
		var parties []string
		for _, p := range c.parties {
			parties = append(parties, p+":"+c.state[p])
		}
		line := fmt.Sprintf("%s:%s calling=%s called=%s parties=%s", c.id, c.state[device], c.calling, c.called, strings.Join(parties, ","))
		if s.linkage {
			line += " linkage=" + c.linkage
		}
		calls = append(calls, line)
	}
	return calls
}
