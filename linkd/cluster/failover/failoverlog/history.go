package failoverlog

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

// Merge returns the history by term: the recorded entries, updated with the nodes' own summaries. If a
// node passed leadership on without a claim, its entry includes the pause and the gaps of that switchover.
func Merge(v *fsm.State, summaries []*apipb.PastFailover) []*apipb.PastFailover {
	byTerm := make(map[uint64]*apipb.PastFailover)
	for f := range v.Failovers() {
		byTerm[f.Term] = fromRecord(f)
	}
	for _, f := range summaries {
		byTerm[f.Term] = proto.CloneOf(f)
	}
	all := slices.SortedFunc(maps.Values(byTerm), func(a, b *apipb.PastFailover) int { return cmp.Compare(a.Term, b.Term) })
	for _, f := range all {
		CountGaps(v, f.Term, f.Gaps)
	}
	for i := len(all) - 2; i >= 0; i-- {
		f, next := all[i], all[i+1]
		if f.PassedOnUs != 0 && next.Previous == f.Node && next.PauseUs != 0 {
			f.PauseUs, f.Gaps = f.PassedOnUs+next.PauseUs, next.Gaps
		}
	}
	return all
}

// Unrecorded returns the entries of a history that the state lacks, or has in another version.
func Unrecorded(v *fsm.State, history []*apipb.PastFailover) (records []*fsmpb.Failover) {
	recorded := make(map[uint64]*fsmpb.Failover)
	for f := range v.Failovers() {
		recorded[f.Term] = f
	}
	for _, f := range history {
		if record := toRecord(f); !proto.Equal(record, recorded[f.Term]) {
			records = append(records, record)
		}
	}
	return records
}

func toRecord(f *apipb.PastFailover) *fsmpb.Failover {
	record := &fsmpb.Failover{Node: f.Node, Term: f.Term, Kind: f.Kind, BeganMs: f.BeganMs, Previous: f.Previous, PauseUs: f.PauseUs, PassedOnUs: f.PassedOnUs}
	for _, g := range f.Gaps {
		record.Gaps = append(record.Gaps, &fsmpb.Failover_Gap{Switch: g.Switch, Devices: g.Devices})
	}
	return record
}

func fromRecord(r *fsmpb.Failover) *apipb.PastFailover {
	f := &apipb.PastFailover{Node: r.Node, Term: r.Term, Kind: r.Kind, BeganMs: r.BeganMs, Previous: r.Previous, PauseUs: r.PauseUs, PassedOnUs: r.PassedOnUs}
	for _, g := range r.Gaps {
		f.Gaps = append(f.Gaps, &apipb.FailoverGap{Switch: g.Switch, Devices: g.Devices})
	}
	return f
}
