package drill

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestTally(t *testing.T) {
	truth := func(text string) *Truth {
		var t2 Truth
		if err := json.Unmarshal([]byte(text), &t2); err != nil {
			t.Fatal(err)
		}
		return &t2
	}
	const at = `"connections":[{"device":"1000","state":"connected"}]`
	before := truth(`{"calls":[{"id":"1",` + at + `},{"id":"2",` + at + `},{"id":"3",` + at + `},{"id":"4",` + at + `}],"ended":[{"id":"5"}]}`)
	after := truth(`{"calls":[{"id":"1",` + at + `},{"id":"2",` + at + `}],"ended":[{"id":"5"},{"id":"3","reason":"forgotten"},{"id":"4","reason":"normal"}]}`)
	var held []*apipb.CallInfo
	for ours, theirs := range map[uint64]string{11: "1", 13: "3", 14: "4", 15: "5"} {
		held = append(held, &apipb.CallInfo{Id: ours, Names: []*apipb.CallName{{Call: theirs}}})
	}
	got := (&Scene{Devices: []string{"1000"}}).Tally(before, after, held)
	// 4 ended just now: the node may not have heard of it yet.
	if stuck := slices.Sorted(maps.Keys(got.Stuck)); got.Lost != 1 || !slices.Equal(stuck, []uint64{13, 15}) {
		t.Errorf("%d lost, %v stuck; want 1, and 13 and 15", got.Lost, stuck)
	}

	scene, later := &Scene{Devices: []string{"1000"}}, truth(`{"calls":[{"id":"1",`+at+`},{"id":"6",`+at+`}]}`)
	if scene.CaughtUp(after, later, held) {
		t.Error("a node without the new call has caught up")
	}
	if !scene.CaughtUp(after, later, append(held, &apipb.CallInfo{Id: 16, Names: []*apipb.CallName{{Call: "6"}}})) {
		t.Error("a node with the new call has not caught up")
	}
}
