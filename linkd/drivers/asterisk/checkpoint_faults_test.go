package asterisk

import (
	"maps"
	"slices"
	"testing"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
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

func TestStandbyWithoutOriginKeepsItsNewerCalls(t *testing.T) {
	l, _ := consultingLeader(t)
	standby := connection(l.state, l.lists(nil))
	for range softswitch.MaxOrigin + 1 {
		standby.Follow(message("Cdr", nil))
	}
	l.play(trunkChannel("new"))
	standby.event(trunkChannel("new"))
	standby.event(message("VarSet", map[string]string{"Uniqueid": "new", "Variable": to, "Value": "1004"}))

	standby.TakeCheckpoint()
	p := standby.Model
	if called := p.Calls["new"].Called; called != "1004" {
		t.Errorf("the new call is to %q", called)
	}
	for id, c := range p.Channels {
		if c.IsListed() {
			t.Errorf("channel %s is still the one from the lists", id)
		}
	}
}

func TestMissingNoteAffectsOnlyItsCall(t *testing.T) {
	for _, key := range []string{callNote + "other", channelNote + "other"} {
		l, _ := consultingLeader(t)
		m := trunkChannel("other")
		l.play(m)
		l.state.apply(l.NextCheckpoint(true))
		delete(l.state.notes, key)
		for _, exact := range []bool{false, true} {
			now := l.lists(nil)
			if exact {
				now.span = []*ami.Message{m}
			}
			c := connection(l.state, now)
			c.TakeCheckpoint()
			for id := range l.Model.Channels {
				if x := c.Model.Channels[id]; x == nil || x.Call == nil || id != "other" && x.IsListed() {
					t.Errorf("without %s, channel %s is %+v", key, id, x)
				}
			}
		}
	}
}

func TestNewClaimCorrectsTheNotes(t *testing.T) {
	l, rest := consultingLeader(t)
	l.FactsOf(trunkChannel("rejected"))
	l.NextCheckpoint(true)
	l.FactsOf(trunkChannel("queued"))
	queued := l.NextCheckpoint(true)
	l.state.notes[channelNote+"foreign"] = "name=x&"
	l.state.claims += 2 // another node's, then this one's

	l.FactsOf(message("Hangup", map[string]string{"Uniqueid": "queued"}))
	next := l.NextCheckpoint(true)
	l.state.apply(slices.Concat(queued, next))
	l.play(rest[0])
	notes := l.state.StoredValues()
	if delete(notes, callgraph.PositionKey); !maps.Equal(notes, l.Model.Notes()) {
		t.Errorf("the state's notes are\n%v, want\n%v", notes, l.Model.Notes())
	}
}

// advancing is a state that applies an entry right after each read of a note.
type advancing struct {
	*notebook
	apply func()
}

func (a advancing) StoredValue(key string) string {
	defer a.apply()
	return a.notebook.StoredValue(key)
}

func TestStandbyWaitsForACheckpointThatMovesAhead(t *testing.T) {
	l, _ := consultingLeader(t)
	standby := connection(l.state, l.lists(nil))
	first, second := trunkChannel("first"), trunkChannel("second")
	loaded := standby.Model // a checkpoint replaces it
	l.play(first)
	standby.Store = advancing{l.state, func() { l.play(second) }}
	if standby.event(first); standby.Model != loaded {
		t.Fatal("took a checkpoint whose event has not arrived")
	}
	standby.Store = l.state
	if standby.event(second); standby.Model == loaded {
		t.Error("did not take the checkpoint at its event")
	}
}
