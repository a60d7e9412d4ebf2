package backup

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

// benchCalls is the number of call records in a full journal.
const benchCalls = fsm.DefaultCallRecords

// fullJournal returns the encoded parts of a switch's queued and answered calls, the newest first.
func fullJournal() (parts [][]byte) {
	const perPart, firstID, began = 2500, 1 << 50, 1 << 40
	for last := benchCalls; last > 0; last -= perPart {
		part := &fsmpb.Restore{Switch: grouptest.Switch}
		for n := last - perPart; n < last; n++ {
			caller, agent, queue := fmt.Sprint("+4940", 10_000_000+n), fmt.Sprint(100_000+n%4000), fmt.Sprint(200_000+n%20)
			part.Calls = append(part.Calls, grouptest.SavedCalls(&fsmpb.CallRecord{
				Id: firstID + uint64(n), Switch: grouptest.Switch, Sequence: 6, Calling: caller, Called: queue, Queue: queue,
				AnsweredBy: agent, Agent: agent, HungUpBy: caller, Outcome: fsmpb.CallRecord_ANSWERED, Cause: "normalClearing", Ended: true,
				BeganMs: began + int64(n), AnsweredMs: began + 6000 + int64(n), ChangedMs: began + 121_000 + int64(n), WaitMs: 6000, TalkMs: 115_000,
				SwitchCallIds: []string{fmt.Sprint(n)},
				Parties:       []*fsmpb.CallParty{{Device: caller, Joined: 1, Left: 5}, {Device: queue, Joined: 1, Left: 3}, {Device: agent, Agent: agent, Joined: 3, Left: 6}},
				Visits:        []*fsmpb.Visit{{Queue: queue, EnteredMs: began, WaitMs: 6000, TalkMs: 115_000, AnsweredBy: agent, Agent: agent, Joined: 2}},
			})...)
		}
		data, _ := part.MarshalVT()
		parts = append(parts, data)
	}
	return parts
}

// restoreAll does a node's work of linkctl restore, without the network and the disk.
func restoreAll(b *testing.B, parts [][]byte) *grouptest.PBX {
	p, kept := grouptest.NewPBX(b, fsm.MaxLevel, fsm.MaxLevel), 0
	for _, dryRun := range []bool{true, false} {
		for _, data := range parts {
			part, err := ReadPart(data)
			if err != nil {
				b.Fatal(err)
			}
			commands, err := part.Commands(256 << 10)
			if err != nil {
				b.Fatal(err)
			}
			if dryRun {
				continue
			}
			for _, c := range commands {
				if _, err := p.Propose(b.Context(), c); err != nil {
					b.Fatal(err)
				}
			}
			kept += part.CallsIn(p.View())
		}
	}
	if kept != benchCalls {
		b.Fatalf("%d calls were restored", kept)
	}
	return p
}

func BenchmarkRestoreFullJournal(b *testing.B) {
	parts := fullJournal()
	for b.Loop() {
		restoreAll(b, parts)
	}
}

func BenchmarkSaveFullJournal(b *testing.B) {
	from := clusterOf(restoreAll(b, fullJournal()))
	for b.Loop() {
		saved := 0
		for part := range from.Parts() {
			if _, err := part.Encode(); err != nil {
				b.Fatal(err)
			}
			saved += part.Calls()
		}
		if saved != from.CountCalls() {
			b.Fatalf("%d calls were saved", saved)
		}
	}
}
