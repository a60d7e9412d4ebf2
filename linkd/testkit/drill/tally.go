package drill

import (
	"fmt"

	"github.com/holdline/holdline/transport/api/apipb"
)

// Tally is what a look at all calls finds at once, where Compare takes its time: it counts what
// has been the same at the switch between two readings.
type Tally struct {
	Lost  int             // calls of the switch that the node doesn't hold, or a T-Server wasn't told of
	Stuck map[uint64]bool // calls that the node holds, and the switch doesn't have any more
}

// Tally counts what a node held between two readings of the switch's truth.
func (s *Scene) Tally(before, after *Truth, held []*apipb.CallInfo) Tally {
	t := Tally{Stuck: map[uint64]bool{}}
	now := stableCalls(before, after, s.Devices)
	forgotten := map[string]bool{} // of which no event will come, so that nothing is late
	for _, e := range after.Ended {
		forgotten[e.ID] = e.Reason == "forgotten"
	}
	ours := map[string]string{} // the switch's call → ours
	for _, c := range held {
		id := now.find(c, after.Names)
		if id == "" && len(c.Names) > 0 {
			id = c.Names[0].Call // it is younger than the first reading
		}
		if now.ended[id] || forgotten[id] {
			t.Stuck[c.Id] = true
		}
		ours[id] = fmt.Sprint(c.Id)
	}
	var told []map[string]bool // by T-Server
	for _, c := range s.TServers {
		calls := map[string]bool{}
		for _, p := range c.Told() {
			calls[p.Call] = true
		}
		told = append(told, calls)
	}
	for id := range now.calls {
		known := ours[id] != ""
		for _, calls := range told {
			known = known && calls[ours[id]]
		}
		if !known {
			t.Lost++
		}
	}
	return t
}

// CaughtUp reports whether the node and all T-Servers have a call that began between two readings.
// Events keep their order, so a difference from the first reading is then no mere delay.
func (s *Scene) CaughtUp(before, after *Truth, held []*apipb.CallInfo) bool {
	earlier, later := stableCalls(before, before, s.Devices), stableCalls(after, after, s.Devices)
	newer := map[string]bool{} // by the cluster's call ID
	for _, c := range held {
		if id := later.find(c, after.Names); later.calls[id] != nil && earlier.byKey[id] == "" {
			newer[fmt.Sprint(c.Id)] = true
		}
	}
	for _, client := range s.TServers {
		received := false
		for _, p := range client.Told() {
			received = received || newer[p.Call]
		}
		if !received {
			return false
		}
	}
	return len(newer) > 0
}
