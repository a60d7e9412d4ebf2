package operator

import (
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// callNames knows which of our calls a switch means by a name, also when the call is over: the
// feed has told it. A switch uses its names again, so it matters when.
type callNames struct {
	at     fsm.Position
	ours   map[linkName][]naming // oldest first
	theirs map[uint64][]*fsmpb.CallName
}

type linkName struct{ link, call string }

type naming struct {
	call    uint64
	sinceMS int64
}

// early is how long before its record a message may name a call.
const early = 2000 // ms

// learn reads what the feed has told since it last did. also sees each record, as the feed is
// long.
func (n *callNames) learn(v *fsm.State, also func(*fsm.Record)) {
	if n.ours == nil {
		n.ours, n.theirs = make(map[linkName][]naming), make(map[uint64][]*fsmpb.CallName)
		for c := range v.Calls() { // whose beginning the feed may have forgotten
			for _, name := range c.Names {
				n.add(v, c.Id, name, fsm.BeganWallMS(c))
			}
		}
	}
	if n.at.Before(v.Feed().Floor()) {
		n.at = v.Feed().Floor()
	}
	_ = v.Feed().After(n.at, func(r *fsm.Record) bool {
		also(r)
		if c := r.GetCall(); c.GetNamed() != nil {
			n.add(v, c.Call, c.Named, fsm.RecordWallMS(r))
		} else if to := r.GetRenamed(); to != nil {
			n.add(v, to.Call, &fsmpb.CallName{Link: to.Link, Call: to.To}, fsm.RecordWallMS(r))
		}
		return true
	})
	n.at = v.Feed().Last()
}

// onItsServer returns a call ID as the traced messages of one of several servers have it.
func onItsServer(v *fsm.State, name *fsmpb.CallName) *fsmpb.CallName {
	carrier, _ := v.Link(name.Link)
	sw, _ := v.Switch(carrier.GetSwitch())
	server, id, _ := strings.Cut(name.Call, fsm.ServerSeparator)
	if fsm.ServerNamed(sw, server) == nil {
		return name
	}
	return &fsmpb.CallName{Link: server, Call: id}
}

func (n *callNames) add(v *fsm.State, call uint64, name *fsmpb.CallName, ms int64) {
	name = onItsServer(v, name)
	key := linkName{name.Link, name.Call}
	for _, known := range n.ours[key] {
		if known.call == call {
			return
		}
	}
	n.ours[key] = append(n.ours[key], naming{call, ms})
	n.theirs[call] = append(n.theirs[call], name)
}

// call is ours that a link named so at a time; 0: nobody knows.
func (n *callNames) call(link, name string, ms int64) (id uint64) {
	var since int64
	for _, k := range n.ours[linkName{link, name}] {
		if k.sinceMS <= ms+early && k.sinceMS >= since {
			id, since = k.call, k.sinceMS
		}
	}
	return id
}

// find reads a call's ID as people give it: ours, else the newest call that a link named so.
func (n *callNames) find(v *fsm.State, text string) (id uint64) {
	if ours, err := strconv.ParseUint(text, 10, 64); err == nil && n.theirs[callNumber(v, ours)] != nil {
		return callNumber(v, ours)
	}
	for key, calls := range n.ours {
		if key.call == text || key.link+fsm.ServerSeparator+key.call == text {
			for _, k := range calls {
				id = max(id, k.call)
			}
		}
	}
	return id
}
