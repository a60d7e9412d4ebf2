package operator

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// callNames knows which of our calls a switch means by a name, also when the call is over: the
// feed has told it. A switch uses its names again, so it matters when. It reads only the switches
// that are needed.
type callNames struct {
	at       map[string]fsm.Position // by switch: how far the feed was read
	ours     map[linkName][]naming   // oldest first
	theirs   map[uint64][]*fsmpb.CallName
	switchOf map[uint64]string
}

func newCallNames() *callNames {
	return &callNames{make(map[string]fsm.Position), make(map[linkName][]naming), make(map[uint64][]*fsmpb.CallName), make(map[uint64]string)}
}

type linkName struct{ link, call string }

type naming struct {
	call    uint64
	sinceMS int64
}

// early is how long before its record a message may name a call.
const early = 2000 // ms

// learn reads what the feed has told of a switch since it last did. An empty name stands for all switches.
// The names are incomplete once ctx has ended.
func (n *callNames) learn(ctx context.Context, v *fsm.State, sw string) {
	if sw == "" {
		for each := range v.Switches() {
			n.learn(ctx, v, each.Name)
		}
		return
	}
	at, known := n.at[sw]
	if !known {
		for c := range v.Calls() { // whose beginning the feed may have forgotten
			if c.Switch != sw {
				continue
			}
			for _, name := range c.Names {
				n.add(v, sw, c.Id, name, fsm.BeganWallMS(c))
			}
		}
	}
	mayName := func(i fsm.FeedItem) bool {
		if !i.Of(sw) {
			return false
		}
		h := i.Heading()
		return h.Named || h.Kind == fsm.OtherRecord
	}
	n.at[sw] = scanFeed(ctx, v.Feed(), at, mayName, func(r *fsm.Record) {
		if c := r.GetCall(); c.GetNamed() != nil {
			n.add(v, sw, c.Call, c.Named, fsm.RecordWallMS(r))
		} else if to := r.GetRenamed(); to != nil {
			n.add(v, sw, to.Call, &fsmpb.CallName{Link: to.Link, Call: to.To}, fsm.RecordWallMS(r))
		}
	})
}

// scanFeed decodes the kept records after a position that pass a filter, until ctx ends. It returns the
// position of the feed's end.
func scanFeed(ctx context.Context, feed *fsm.Feed, after fsm.Position, filter func(fsm.FeedItem) bool, visit func(*fsm.Record)) fsm.Position {
	if after.Before(feed.Floor()) {
		after = feed.Floor()
	}
	_ = feed.Scan(after, func(i fsm.FeedItem) bool {
		if filter(i) {
			visit(i.Record())
		}
		return ctx.Err() == nil
	})
	return feed.Last()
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

func (n *callNames) add(v *fsm.State, sw string, call uint64, name *fsmpb.CallName, ms int64) {
	name = onItsServer(v, name)
	key := linkName{name.Link, name.Call}
	for _, known := range n.ours[key] {
		if known.call == call {
			return
		}
	}
	n.ours[key] = append(n.ours[key], naming{call, ms})
	n.theirs[call] = append(n.theirs[call], name)
	n.switchOf[call] = sw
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
func (n *callNames) find(ctx context.Context, v *fsm.State, text string) (id uint64) {
	if ours, err := strconv.ParseUint(text, 10, 64); err == nil {
		ours = callNumber(v, ours)
		n.learn(ctx, v, cmp.Or(n.switchOf[ours], switchOfCall(v, ours)))
		if n.theirs[ours] != nil {
			return ours
		}
	}
	n.learn(ctx, v, "")
	for key, calls := range n.ours {
		if key.call == text || key.link+fsm.ServerSeparator+key.call == text {
			for _, k := range calls {
				id = max(id, k.call)
			}
		}
	}
	return id
}

// switchOfCall returns the switch of a call that is live or in a journal, or else an empty name.
func switchOfCall(v *fsm.State, id uint64) string {
	if c, ok := v.Call(id); ok {
		return c.Switch
	}
	for sw := range v.Switches() {
		if _, ok := v.EncodedCallRecord(sw.Name, id); ok {
			return sw.Name
		}
	}
	return ""
}
