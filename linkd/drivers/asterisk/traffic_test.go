package asterisk

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami"
)

// centre is the state of a switch with the queue 7000, whose phones have six digits.
type centre struct{ *notebook }

func newCentre() centre {
	return centre{&notebook{notes: make(map[string]string)}}
}

func (centre) Calls(string) []driver.Call { return nil }
func (c centre) Wanted(name string) bool  { return c.DN(name) != "" }

func (centre) DN(name string) string {
	if len(name) == 6 || name == "7000" {
		return name
	}
	return ""
}

func (centre) Kind(dn string) fsmpb.DeviceKind {
	if dn == "7000" {
		return fsmpb.DeviceKind_ACD
	}
	return fsmpb.DeviceKind_STATION
}

// traffic generates the calls of a centre. As on FreePBX, each queue member is a Local channel.
type traffic struct {
	serial int
	events []*ami.Message
	lists  lists // with every call as answered
}

type leg struct{ id, name, linked, number, state string }

func (l *leg) headers(prefix string) []string {
	return []string{
		prefix + "Channel", l.name, prefix + "ChannelStateDesc", l.state, prefix + "CallerIDNum", l.number,
		prefix + "Context", "from-queue", prefix + "Exten", "7000", prefix + "Uniqueid", l.id, prefix + "Linkedid", l.linked,
	}
}

func (g *traffic) message(event string, headers ...string) *ami.Message {
	g.serial++
	first := []string{"Event", event, "Timestamp", fmt.Sprintf("%d.%03d000", 1000+g.serial/1000, g.serial%1000)}
	return &ami.Message{Headers: ami.NewAction("", append(first, headers...)...).Headers}
}

func (g *traffic) send(event string, l *leg, headers ...string) {
	g.events = append(g.events, g.message(event, append(l.headers(""), headers...)...))
}

func (g *traffic) create(name, linked, number, state string) *leg {
	l := &leg{id: fmt.Sprint("1000.", g.serial), name: name, linked: linked, number: number, state: state}
	if linked == "" {
		l.linked = l.id
	}
	g.send("Newchannel", l)
	return l
}

func (g *traffic) enter(state string, legs ...*leg) {
	for _, l := range legs {
		l.state = state
		g.send("Newstate", l)
	}
}

// call returns the events of a queue call that rings some phones, up to the first one's answer, and
// those of its end.
func (g *traffic) call(firstPhone, phones int) (setUp, clearing []*ami.Message) {
	g.events = nil
	caller := g.create(fmt.Sprintf("PJSIP/carrier-%08x", g.serial), "", fmt.Sprintf("555%07d", g.serial), "Ring")
	g.enter("Up", caller)
	g.send("QueueCallerJoin", caller, "Queue", "7000")
	var legs []*leg
	for i := range phones {
		legs = append(legs, g.ring(caller, strconv.Itoa(100000+firstPhone+i))...)
	}
	one, two, desk := legs[0], legs[1], legs[2]
	g.enter("Up", desk, one, two)
	g.send("DialEnd", two, append(desk.headers("Dest"), "DialStatus", "ANSWER")...)
	g.send("DialEnd", caller, append(one.headers("Dest"), "DialStatus", "ANSWER")...)
	for _, l := range legs[3:] {
		g.send("Hangup", l, "Cause", "26")
	}
	g.send("QueueCallerLeave", caller, "Queue", "7000")
	talking := []*leg{caller, one, two, desk}
	for i, application := range strings.Fields("Queue AppQueue Dial AppDial") {
		bridge := fmt.Sprint(caller.id, "-", i/2)
		g.send("BridgeEnter", talking[i], "BridgeUniqueid", bridge)
		g.lists.channels = append(g.lists.channels, g.message("Status", append(talking[i].headers(""), "BridgeID", bridge, "Application", application)...))
	}
	g.lists.queues = append(g.lists.queues, g.message("QueueMember", "Queue", "7000", "InCall", "1",
		"Location", "Local/"+desk.number+"@from-queue/n", "StateInterface", "PJSIP/"+desk.number))
	setUp, g.events = g.events, nil
	for _, l := range talking {
		g.send("Hangup", l, "Cause", "16")
	}
	return setUp, g.events
}

func (g *traffic) ring(caller *leg, dn string) []*leg {
	local := fmt.Sprintf("Local/%s@from-queue-%08x", dn, g.serial)
	one, two := g.create(local+";1", caller.id, "", "Down"), g.create(local+";2", caller.id, caller.number, "Ring")
	g.events = append(g.events, g.message("LocalBridge", append(one.headers("LocalOne"), two.headers("LocalTwo")...)...))
	g.send("DialBegin", caller, one.headers("Dest")...)
	desk := g.create(fmt.Sprintf("PJSIP/%s-%08x", dn, g.serial), caller.id, dn, "Down")
	g.send("DialBegin", two, desk.headers("Dest")...)
	g.enter("Ringing", desk, one)
	return []*leg{one, two, desk}
}
