package asterisk

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// later is an event as it would be if the PBX's clock were so much ahead.
func later(m *ami.Message, d time.Duration) *ami.Message {
	other := &ami.Message{Headers: slices.Clone(m.Headers)}
	for i, h := range other.Headers {
		if h.Key == "Timestamp" {
			other.Headers[i].Value = stamp(m.Time().Add(d))
		}
	}
	return other
}

func stamp(t time.Time) string { return fmt.Sprintf("%d.%06d", t.Unix(), t.Nanosecond()/1000) }

// An agent wraps up for as long as the queue has it, though the PBX's clock is set back meanwhile. Who connects after
// that hears the same of the next call.
func TestClockSetBackWhileWrappingUp(t *testing.T) {
	events, _, _ := recorded(t, "queue-answer")
	const wrapUp = 5 * time.Second
	l := before(t)
	l.wrapUp = wrapUp
	var told [2][]string // by the older connection and the newer one
	begin := func(n int) *pbxModel {
		p := loadModel(l, everybody, nobody)
		p.Emit = func(f *fsmpb.Fact) {
			if a := f.GetAgent(); a != nil {
				told[n] = append(told[n], stamp(p.Now)+" "+a.Type.String())
			}
		}
		return p
	}
	older := begin(0)
	call := func(step time.Duration, all ...*pbxModel) (end time.Time) {
		for _, m := range events {
			m = later(m, step)
			end = m.Time()
			for _, p := range all {
				p.Take(m)
			}
		}
		return end
	}
	fences := func(from time.Time, all ...*pbxModel) {
		for s := range 2 * wrapUp / time.Second { // a barrier a second
			m, err := ami.Parse("Event: VarSet\r\nTimestamp: " + stamp(from.Add(s*time.Second)))
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range all {
				p.Take(m)
			}
		}
	}
	end := call(0, older)
	if state, _ := older.Agents["1001"].State(); state != fsmpb.AgentState_AGENT_WORKING_AFTER_CALL {
		t.Fatalf("after the call: %v", state)
	}
	fences(end.Add(-time.Hour), older)
	if state, _ := older.Agents["1001"].State(); state != fsmpb.AgentState_AGENT_READY {
		t.Errorf("%v after the call: %v", 2*wrapUp, state)
	}
	told[0] = nil
	newer := begin(1)
	fences(call(-30*time.Minute, older, newer), older, newer)
	if len(told[0]) != 3 || !slices.Equal(told[0], told[1]) {
		t.Errorf("the older connection tells %q, the newer one %q", told[0], told[1])
	}
}
