package amilink

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/ami"
)

// consultingLeader has committed a consultation, and returns the rest of its events.
func consultingLeader(t *testing.T) (*leader, []*ami.Message) {
	events, _, _ := recorded(t, "multi-step/consultation-alternated")
	l, until := newLeader(t), slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == "DialBegin" && m.Get("DestCallerIDNum") == "1002" })
	for _, m := range events[:until+1] {
		l.play(m)
	}
	return l, events[until+1:]
}

func trunkChannel(id string) *ami.Message {
	return message("Newchannel", map[string]string{"Uniqueid": id, "Channel": "PJSIP/trunk-" + id, "ChannelStateDesc": "Ring"})
}

func TestStandbyWithoutOriginKeepsItsNewerCallsAndTimers(t *testing.T) {
	l, _ := consultingLeader(t)
	standby := connection(l.state, l.lists(nil))
	standby.checkpoint.origin.Store(nil) // as after maxOrigin events
	ended := timer{at: l.picture.now.Add(time.Hour), kind: wrapUpTimer, device: "1003"}
	running := timer{at: ended.at, kind: wrapUpTimer, device: "1004"}
	l.picture.schedule(ended)
	l.play(trunkChannel("new"))
	standby.event(trunkChannel("new"))
	standby.event(message("VarSet", map[string]string{"Uniqueid": "new", "Variable": to, "Value": "1004"}))
	standby.picture.schedule(running)

	standby.takeCheckpoint()
	p := standby.picture
	if called := p.calls["new"].called; called != "1004" {
		t.Errorf("the new call is to %q", called)
	}
	if !slices.Equal(p.due, timers{running}) {
		t.Errorf("timers %v, want %v", p.due, running)
	}
	for id, c := range p.channels {
		if c.listed {
			t.Errorf("channel %s is still the one from the lists", id)
		}
	}
}

func TestMissingNoteAffectsOnlyItsCall(t *testing.T) {
	for _, key := range []string{callKey + "other", channelKey + "other"} {
		l, _ := consultingLeader(t)
		m := trunkChannel("other")
		l.play(m)
		l.state.apply(l.nextCheckpoint(true))
		delete(l.state.notes, key)
		for _, exact := range []bool{false, true} {
			now := l.lists(nil)
			if exact {
				now.span = []*ami.Message{m}
			}
			c := connection(l.state, now)
			c.takeCheckpoint()
			for id := range l.picture.channels {
				if x := c.picture.channels[id]; x == nil || x.call == nil || id != "other" && x.listed {
					t.Errorf("without %s, channel %s is %+v", key, id, x)
				}
			}
		}
	}
}

func TestNoteOfAStandingConferenceStaysWithinItsLimit(t *testing.T) {
	c := &call{calling: "1001"}
	c.end("1001")
	for i := range 3000 {
		c.end(fmt.Sprint("+4930555", 10000+i))
	}
	if size := len(encode(c.fields())); size > fsm.MaxNoteBytes || !slices.Contains(c.left, "1001") || !slices.Contains(c.left, "+493055512999") {
		t.Errorf("the note has %d bytes and %d former parties", size, len(c.left))
	}
}

func TestNewClaimCorrectsTheNotes(t *testing.T) {
	l, rest := consultingLeader(t)
	l.factsOf(trunkChannel("rejected"))
	l.nextCheckpoint(true)
	l.factsOf(trunkChannel("queued"))
	queued := l.nextCheckpoint(true)
	l.state.notes[channelKey+"foreign"] = "name=x&"
	l.state.claims += 2 // another node's, then this one's

	l.factsOf(message("Hangup", map[string]string{"Uniqueid": "queued"}))
	next := l.nextCheckpoint(true)
	l.state.apply(slices.Concat(queued, next))
	l.play(rest[0])
	notes := l.state.Notes()
	if delete(notes, positionKey); !maps.Equal(notes, l.picture.notes()) {
		t.Errorf("the state's notes are\n%v, want\n%v", notes, l.picture.notes())
	}
}

// advancing is a state that applies an entry right after each read of a note.
type advancing struct {
	*notebook
	apply func()
}

func (a advancing) Note(key string) string {
	defer a.apply()
	return a.notebook.Note(key)
}

func TestStandbyWaitsForACheckpointThatMovesAhead(t *testing.T) {
	l, _ := consultingLeader(t)
	standby := connection(l.state, l.lists(nil))
	first, second := trunkChannel("first"), trunkChannel("second")
	l.play(first)
	standby.notebook = advancing{l.state, func() { l.play(second) }}
	if standby.event(first); standby.checkpoint.taken {
		t.Fatal("took a checkpoint whose event has not arrived")
	}
	standby.notebook = l.state
	if standby.event(second); !standby.checkpoint.taken {
		t.Error("did not take the checkpoint at its event")
	}
}
