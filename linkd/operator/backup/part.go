package backup

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/wellformed"
	"google.golang.org/protobuf/proto"
)

var recordSchema = wellformed.For(new(fsmpb.CallRecord))

// Part is a part of a backup.
type Part struct {
	Tokens     []*fsm.Token
	lastCallID uint64
	sw         string
	archives   []*fsmpb.ArchiveProgress
	calls      [][]byte // well-formed records, oldest first
	coverage   *fsmpb.RestoredCoverage
}

// ReadPart checks all of an encoded part.
func ReadPart(data []byte) (*Part, error) {
	r := new(fsmpb.Restore)
	if err := proto.Unmarshal(data, r); err != nil {
		return nil, err
	}
	for _, c := range r.Calls {
		if err := recordSchema.Check(c); err != nil {
			return nil, err
		}
	}
	return &Part{Tokens: r.Tokens, lastCallID: r.LastCallId, sw: r.Switch, archives: r.Archives, calls: r.Calls, coverage: r.Coverage}, nil
}

// Encode returns the part as a backup stores it.
func (p *Part) Encode() ([]byte, error) {
	return (&fsmpb.Restore{LastCallId: p.lastCallID, Tokens: p.Tokens, Switch: p.sw, Archives: p.archives, Calls: p.calls, Coverage: p.coverage}).MarshalVT()
}

// Calls is the number of call records.
func (p *Part) Calls() int { return len(p.calls) }

// CallsIn is the number of the part's call records that a state has.
func (p *Part) CallsIn(v *fsm.State) (count int) {
	for _, c := range p.calls {
		id, beganMS := record(c).identity()
		kept, ok := v.EncodedCallRecord(p.sw, v.CallOfPublicID(id))
		if _, keptMS := record(kept).identity(); ok && keptMS == beganMS {
			count++
		}
	}
	return count
}

// Commands divides the part into commands that fit into Raft log entries of some size, in their order.
func (p *Part) Commands(entryBytes int) ([]*fsmpb.Command, error) {
	const batchBytes = 64 << 10 // so that a batch delays no event for long
	room := min(entryBytes/2, batchBytes)
	var all []*fsmpb.Restore
	if p.lastCallID != 0 || len(p.archives) > 0 {
		all = append(all, &fsmpb.Restore{LastCallId: p.lastCallID, Switch: p.sw, Archives: p.archives})
	}
	for _, calls := range slices.Backward(batches(p.calls, room, func(r []byte) int { return len(r) })) {
		all = append(all, &fsmpb.Restore{Switch: p.sw, Calls: calls})
	}
	if p.coverage != nil {
		all = append(all, &fsmpb.Restore{Switch: p.sw, Coverage: p.coverage})
	}
	for _, tokens := range batches(p.Tokens, room, (*fsm.Token).SizeVT) {
		all = append(all, &fsmpb.Restore{Tokens: tokens})
	}
	var commands []*fsmpb.Command
	for _, r := range all {
		c := &fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: r}}
		if size := c.SizeVT(); size > entryBytes {
			return nil, fmt.Errorf("a call record needs %d bytes: raise limits.entry_bytes in the nodes' files", size)
		}
		commands = append(commands, c)
	}
	return commands, nil
}

// batches cuts a list into pieces of at most room bytes, or of one item.
func batches[T any](items []T, room int, sizeOf func(T) int) (all [][]T) {
	first, used := 0, 0
	for i, item := range items {
		size := sizeOf(item)
		if i > first && used+size > room {
			all, first, used = append(all, items[first:i]), i, 0
		}
		used += size
	}
	if first < len(items) {
		all = append(all, items[first:])
	}
	return all
}
