package amilink

import (
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// picture is the PBX as its events draw it. What it tells follows from the text of the events
// alone, time included: every connection tells the same.
type picture struct {
	directory
	tell func(*fsmpb.Fact)

	channels map[string]*channel // by Uniqueid
	taps     map[string]*channel // those that overhear another, by Uniqueid
	bridges  map[string][]*channel
	calls    map[string]*call     // by name
	over     map[string]bool      // channels that ended a moment ago
	merging  map[string]int       // bridges into which another one's channels are being moved
	agents   map[string]*agent    // by device
	members  map[memberKey]string // the device of each queue member
	queues   map[string]bool      // by Asterisk's names
	contexts map[string]bool      // in which the queues that are DNs have members
	dial     map[string]string    // endpoint → its dial string
	away     map[string]bool      // endpoints that aren't registered
	wrapUp   time.Duration        // of queue members who have none of their own
	now      time.Time            // of the last event
	due      timers
	stale    timers
	changed  *changes
}

func newPicture(names directory, tell func(*fsmpb.Fact)) *picture {
	return &picture{
		directory: names, tell: tell, channels: make(map[string]*channel), bridges: make(map[string][]*channel), calls: make(map[string]*call),
		over: make(map[string]bool), merging: make(map[string]int), agents: make(map[string]*agent), members: make(map[memberKey]string),
		queues: make(map[string]bool), dial: make(map[string]string), away: make(map[string]bool), taps: make(map[string]*channel),
		contexts: make(map[string]bool),
	}
}

// event takes one event.
func (p *picture) event(m *ami.Message) {
	if t := m.Time(); !t.IsZero() {
		p.goTo(t)
	}
	p.runTimers(&p.stale)
	p.runTimers(&p.due)
	if f := handlers[m.Event()]; f != nil {
		p.changed.channel(p.channels[m.Get("Uniqueid")])
		f(p, m)
	}
}

// handlers are of the events that say something. Others, such as AgentCalled, say it again.
var handlers = map[string]func(*picture, *ami.Message){
	"Newchannel":         (*picture).newChannel,
	"Newstate":           (*picture).newState,
	"VarSet":             (*picture).varSet,
	"LocalBridge":        (*picture).localBridge,
	"DialBegin":          (*picture).dialBegin,
	"DialState":          (*picture).dialState,
	"DialEnd":            (*picture).dialEnd,
	"BridgeEnter":        (*picture).bridgeEnter,
	"BridgeLeave":        (*picture).bridgeLeave,
	"BridgeMerge":        (*picture).bridgeMerge,
	"Hold":               func(p *picture, m *ami.Message) { p.hold(m, true) },
	"Unhold":             func(p *picture, m *ami.Message) { p.hold(m, false) },
	"HangupRequest":      (*picture).hangupRequest,
	"SoftHangupRequest":  (*picture).softHangupRequest,
	"Hangup":             (*picture).hangup,
	"BlindTransfer":      (*picture).blindTransfer,
	"AttendedTransfer":   (*picture).attendedTransfer,
	"Pickup":             func(p *picture, m *ami.Message) { p.takeOver(m, "", "Target", "callPickup") },
	"UnParkedCall":       func(p *picture, m *ami.Message) { p.takeOver(m, "Retriever", "Parkee", "unpark") },
	"ParkedCall":         (*picture).parked,
	"QueueCallerJoin":    (*picture).queueJoin,
	"QueueCallerLeave":   (*picture).queueLeave,
	"AgentConnect":       (*picture).agentConnects,
	"AgentComplete":      (*picture).agentCompletes,
	"QueueMemberAdded":   (*picture).memberTold,
	"QueueMemberPause":   (*picture).memberTold,
	"QueueMemberStatus":  (*picture).memberTold,
	"QueueMemberRemoved": (*picture).memberGone,
	"DeviceStateChange":  (*picture).deviceState,
}

func (p *picture) hold(m *ami.Message, held bool) {
	if c := p.seen(m, ""); c != nil && c.call != nil {
		c.held, c.unsure, c.resuming, c.heldPeer = held, false, false, ""
		if members := p.bridges[c.bridge]; held && len(members) == 2 && !c.room {
			c.heldPeer = members[1-slices.Index(members, c)].id
		}
		if held && !c.double {
			c.heldLine = strings.Clone(m.Get("ConnectedLineNum"))
		}
		p.update(c.call, c.device, why{})
	}
}
