package journal_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

func TestHeldLanesChangeByDifference(t *testing.T) {
	r := subscribed(t, &fsmpb.Subscription{Switch: "pbx", Webhook: "crm", Backlog: 50_000})
	for i := range 3 {
		say(r, fmt.Sprintf("A: Delivered x%d/A calling=55 called=A", i))
	}
	for _, step := range []struct {
		name      string
		level     uint32
		changes   [][2]uint64 // lane and from
		refused   bool
		held      string
		delivered uint64
	}{
		{"an older level ignores them", 12, [][2]uint64{{7, 3}}, false, "", 6},
		{"held", 13, [][2]uint64{{5, 4}, {7, 3}}, false, "5:4 7:3 ", 2},
		{"repeated", 13, [][2]uint64{{5, 4}, {7, 3}}, false, "5:4 7:3 ", 2},
		{"no change", 13, nil, false, "5:4 7:3 ", 2},
		{"added, advanced and released", 13, [][2]uint64{{0, 6}, {5, 5}, {7, 0}, {9, 0}}, false, "0:6 5:5 ", 4},
		{"out of order", 13, [][2]uint64{{5, 0}, {0, 0}}, true, "0:6 5:5 ", 4},
		{"above the position", 13, [][2]uint64{{0, 0}, {5, 7}}, true, "0:6 5:5 ", 4},
		{"all released", 13, [][2]uint64{{0, 0}, {5, 0}}, false, "", 6},
	} {
		fsmtest.Data(r.M).Level = step.level
		progress := &fsmpb.Webhook{Name: "crm", Switch: "pbx", Position: 6, Term: 1}
		for _, c := range step.changes {
			progress.Held = append(progress.Held, &fsmpb.HeldLane{Lane: c[0], From: c[1]})
		}
		err := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_WebhookProgress{WebhookProgress: progress}})[0].Err
		w, _ := r.M.View().Webhook("crm")
		held := ""
		for _, h := range w.Held {
			held += fmt.Sprint(h.Lane, ":", h.From, " ")
		}
		if (err != nil) != step.refused || held != step.held || fsm.Delivered(w) != step.delivered {
			t.Errorf("%s: held %q, delivered up to %d, error %v", step.name, held, fsm.Delivered(w), err)
		}
	}
}
