package scale

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/cmd/bench/rig/holdline"
	"github.com/holdline/holdline/cmd/bench/traffic/centre"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

const (
	// journalRows is how many ended calls a switch's journal keeps by default, and how many events.
	journalRows = 50_000
	// restoreRows is the number of calls in one request.
	restoreRows = 2000
)

// restoreCalls fills each journal with ended calls, which traffic would take most of an hour to do.
func (r *rig) restoreCalls(ctx context.Context, leader *holdline.Node) error {
	id := uint64(len(r.switches) * r.ended)
	for i := range r.switches {
		for left := r.ended; left > 0; left -= restoreRows { // newest first, as in a backup
			part, rows := &fsmpb.Restore{Switch: fmt.Sprint("pbx", i)}, uint64(min(left, restoreRows))
			id -= rows
			for n := range rows {
				call, err := r.pastCall(id + n + 1).MarshalVT()
				if err != nil {
					return err
				}
				part.Calls = append(part.Calls, call)
			}
			data, err := proto.Marshal(part)
			if err != nil {
				return err
			}
			var restored *connect.Response[apipb.RestoreResponse]
			timedOut := r.await(ctx, func() (missing string) { // a busy machine can delay a commit, and a restore can be repeated
				restored, err = leader.Backups().Restore(ctx, connect.NewRequest(&apipb.RestoreRequest{Data: data}))
				if connect.CodeOf(err) == connect.CodeUnavailable {
					return err.Error()
				}
				return ""
			})
			if err := cmp.Or(timedOut, err); err != nil {
				return err
			}
			if uint64(restored.Msg.Calls) != rows {
				return fmt.Errorf("switch %s kept %d of %d calls", part.Switch, restored.Msg.Calls, rows)
			}
		}
	}
	return nil
}

// pastCall is the record of the n-th queued and answered call in the hour before the run.
func (r *rig) pastCall(n uint64) *fsmpb.CallRecord {
	const waitMS, talkMS = 6000, 115_000
	const firstID = 1 << 30 // above those of the run's own calls
	agents := r.size.Agents / r.size.Switches
	caller := fmt.Sprint("+4940", 10_000_000+n)
	agent := centre.Number(int(n) % agents)
	queue := centre.Number(agents + int(n)%centre.Queues(agents))
	began := r.began.Add(-time.Hour).UnixMilli() + int64(n)
	return &fsmpb.CallRecord{
		Id: firstID + n, Sequence: 6, Calling: caller, Called: queue, Queue: queue, AnsweredBy: agent, Agent: agent, HungUpBy: caller,
		Outcome: fsmpb.CallRecord_ANSWERED, Cause: "normalClearing", Offered: true, Ended: true,
		BeganMs: began, AnsweredMs: began + waitMS, ChangedMs: began + waitMS + talkMS, WaitMs: waitMS, TalkMs: talkMS,
		SwitchCallIds: []string{fmt.Sprint(n)},
		Parties: []*fsmpb.CallParty{
			{Device: caller, Joined: 1, Left: 5},
			{Device: queue, Dn: true, Queue: true, Joined: 1, Left: 3},
			{Device: agent, Dn: true, Agent: agent, Joined: 3, Left: 6},
		},
		Visits: []*fsmpb.Visit{
			{Queue: queue, EnteredMs: began, Result: fsmpb.Visit_ANSWERED, WaitMs: waitMS, TalkMs: talkMS, AnsweredBy: agent, Agent: agent, Joined: 2},
		},
	}
}

// warmUp returns when the journals are about full of events. Each live call began with one, and each
// of the switches' events adds about one more.
func (r *rig) warmUp(ctx context.Context) error {
	for {
		if events, live := r.totals(); int(events)+live >= len(r.switches)*journalRows {
			r.Say("%s: the journals are full", r.size.Name)
			return nil
		}
		if err := sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}
