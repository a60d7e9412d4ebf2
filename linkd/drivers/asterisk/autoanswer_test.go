package asterisk

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

func TestDeliveredPrecedesAnAnswerWithoutRinging(t *testing.T) {
	for _, name := range []string{"queue-answer", "queue-local-member"} {
		events := slices.DeleteFunc(slices.Clone(eventsOf(t, name)), func(m *ami.Message) bool {
			return m.Get("ChannelStateDesc") == "Ringing" || m.Event() == "DialState"
		})
		want := []string{"distributed"}
		p := loadModel(before(t), everybody, nobody)
		var causes []string
		p.Emit = func(f *fsmpb.Fact) {
			if e := f.GetCall(); e.GetType() == fsmpb.EventType_DELIVERED {
				causes = append(causes, e.Cause)
			}
		}
		for _, m := range events {
			p.Take(m)
		}
		if !slices.Equal(causes, want) {
			t.Errorf("%s: Delivered with the causes %q, want %q", name, causes, want)
		}
	}
}
