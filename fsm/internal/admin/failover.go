package admin

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// Past failovers share the alarms' table, as entries that are cleared and notified from the start.
const (
	// MaxFailovers bounds those entries.
	MaxFailovers = 100
	// failoverIDs marks their IDs, whose other bits are the Raft term. They follow all alarms, so a
	// flapping alarm evicts none of them.
	failoverIDs = 1 << 63
)

// recordFailover adds or replaces the entry of a term.
func (t *Alarms) recordFailover(f *fsmpb.Failover) {
	id := failoverIDs | f.GetTerm()
	if _, known := t.Alarms.Get(id); !known && !t.makeRoom() {
		return
	}
	t.table.Put(&fsmpb.Alarm{Id: id, ClearedMs: t.TimeMS, Told: ClearTold, Failover: proto.CloneOf(f)})
	var recorded []uint64
	for id := range t.Alarms.All() {
		if id >= failoverIDs {
			recorded = append(recorded, id)
		}
	}
	if len(recorded) > MaxFailovers {
		t.table.Delete(recorded[0])
	}
}
