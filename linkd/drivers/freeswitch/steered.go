package freeswitch

import (
	"regexp"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// The events of the bridges that requests steer (consultation.go). Only the variables that those requests
// set distinguish them.

// named returns the channels of a list of IDs; nil unless there are count of them, all in calls.
func (p *pbxModel) named(ids string, count int) (list []*callgraph.Channel) {
	for id := range strings.SplitSeq(ids, ",") {
		if c := p.Touch(id); c.InCall() {
			list = append(list, c)
		}
	}
	if len(list) != count {
		return nil
	}
	return list
}

// A room's events have no channel variables, so the name of a ConferenceCall's room lists its members.
const roomPrefix = "holdline-"

// roomName replaces the plus sign, which would start a PIN.
func roomName(phone, peer, waiting *callgraph.Channel) esl.Word {
	return esl.Data(roomPrefix + strings.ReplaceAll(phone.ID+","+peer.ID+","+waiting.ID, "+", " "))
}

// membersOf returns the arguments of roomName; nil for any other room, or if one has left.
func (p *pbxModel) membersOf(room string) []*callgraph.Channel {
	ids, ok := strings.CutPrefix(room, roomPrefix)
	if !ok {
		return nil
	}
	return p.named(strings.ReplaceAll(ids, " ", "+"), 3)
}

// holdsPeer reports whether a request is taking the peer of an event's channel out of their bridge.
func (p *pbxModel) holdsPeer(c *callgraph.Channel, e esl.Event) bool {
	peer := p.peer(c)
	return peer != nil && peer.ID == e[variable+holds]
}

// beforeBridge takes an AlternateCall. The event has the variables of a, which is the phone or its next peer.
func (p *pbxModel) beforeBridge(a, b *callgraph.Channel, e esl.Event) {
	p.takeAlternation(a, b, e[variable+holds])
	p.takeAlternation(b, a, e[variable+replaces])
}

// takeAlternation holds a phone's peer if that has the ID held. It waits in their bridge, as at the start.
func (p *pbxModel) takeAlternation(phone, next *callgraph.Channel, held string) {
	if peer := p.peer(phone); peer != nil && peer.ID == held && p.waitingFor(phone) == next {
		p.Hold(phone, true, "")
		p.LeaveBridge(phone, callgraph.Bridge{ID: phone.Bridge})
	}
}

// steeredHangup takes a phone's hang-up that joins its calls, and reports whether it is one.
func (p *pbxModel) steeredHangup(c *callgraph.Channel, e esl.Event) bool {
	if lines := p.named(e[variable+joins], 2); lines != nil {
		p.transfer(lines[0], lines[1], p.peer(lines[0]))
		return true
	}
	if members := p.membersOf(e[variable+confers]); members != nil {
		p.mergeForConference(members[0], members[2])
		return true
	}
	if e[variable+holds] == "" || p.HeldCall(c) == nil || len(c.Call.Channels) == 1 {
		return false
	}
	p.transfer(c, c, p.waitingFor(c))
	return true
}

// mergeForConference joins the calls of a phone and of the channel that it holds.
func (p *pbxModel) mergeForConference(phone, waiting *callgraph.Channel) {
	if phone.Call == waiting.Call {
		return
	}
	line := waiting.Call.Find(func(x *callgraph.Channel) bool { return x.Device == phone.Device })
	if line == nil {
		line = phone
	}
	p.Conference(line, phone)
}

// enterConference takes the first entry into a ConferenceCall's room for all members. If one has hung up on its
// way, a bridge of the others follows.
func (p *pbxModel) enterConference(room callgraph.Bridge, name string) {
	members := p.membersOf(name)
	if members == nil {
		return
	}
	p.mergeForConference(members[0], members[2])
	for _, x := range members {
		p.unbridge(x)
	}
	p.Gather(room.ID, members)
}

var loopbackNumber = regexp.MustCompile(redirects + `=.*\}loopback/([^/]+)/`)

// bridgeTarget returns the number that an application bridge dials. A channel that runs an inline keeps its
// earlier destination number.
func bridgeTarget(e esl.Event) string {
	if m := loopbackNumber.FindStringSubmatch(e["Application-Data"]); m != nil {
		return callgraph.Address(m[1])
	}
	return callgraph.Address(e[destination])
}
