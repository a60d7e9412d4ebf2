package machine_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestDue_WhatSomebodyWaitsForComesFirst(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) {
		for i := range uint64(state.BatchLimit + 10) {
			t.Calls.AddTombstone(&fsmpb.Tombstone{Call: 1000 + i, Switch: "pbx", DueMs: r.Now + 1})
		}
		t.Txn.SetDeadline(fsmpb.DeadlineKind_ROUTE, "1", r.Now+3)
		t.Txn.SetDeadline(fsmpb.DeadlineKind_INTENT, "1", r.Now+2)
		t.Txn.SetDeadline(fsmpb.DeadlineKind_ROUTE, "2", r.Now+100)
	})
	if d, ok := fsm.NextDeadline(r.M.View()); !ok || d.DueMs != r.Now+1 {
		t.Errorf("the next deadline is %v", d)
	}
	if early := r.Due(); len(early) != 0 {
		t.Errorf("before any time is over: %v", early)
	}
	r.Now += 50
	if first := r.Due(); len(first) != state.BatchLimit || first[0] != fsmpb.DeadlineKind_INTENT || first[1] != fsmpb.DeadlineKind_ROUTE {
		t.Errorf("the first entry has %d deadlines: %v …", len(first), first[:2])
	}
	if rest := r.Due(); len(rest) != 12 {
		t.Errorf("the second entry has %d deadlines, want the 12 that are left", len(rest))
	}
	if d, ok := fsm.NextDeadline(r.M.View()); !ok || d.Kind != fsmpb.DeadlineKind_ROUTE || d.Key != "2" {
		t.Errorf("the next deadline is %v", d)
	}
}

// manyMonitors is a client with three times as many monitors as end at once.
func manyMonitors(r *fsmtest.Stand) *fsmtest.Client {
	r.T.Helper()
	r.Monitored("1000")
	r.Verify("1000")
	c := r.Connect("ts1", "n")
	var cs []*fsmpb.Command
	for range 3 * state.BatchLimit {
		start := c.Command()
		start.Body = &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: "1000"}}
		cs = append(cs, &fsmpb.Command{Kind: &fsmpb.Command_Client{Client: start}})
	}
	r.Apply(cs...)
	r.Take()
	return c
}

// A client with thousands of monitors goes at once; its monitors end in parts, so that
// no entry holds up the log.
func TestManyMonitorsEndInParts(t *testing.T) {
	for name, end := range map[string]func(*fsmtest.Stand, *fsmtest.Client){
		"ended by the client": func(r *fsmtest.Stand, c *fsmtest.Client) {
			r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: c.Session}}})
		},
		"no sign of life": func(r *fsmtest.Stand, _ *fsmtest.Client) { r.Now += state.Minute; r.Due() },
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewStand(t)
			fsmtest.Data(r.M).Level = state.LevelBatchedMonitorEnd
			c := manyMonitors(r)
			end(r, c)
			if n := fsmtest.DataOf(r.M.View()).Monitors.Len(); n != 2*state.BatchLimit {
				t.Errorf("%d monitors are left after the first part", n)
			}
			if told := r.Take(); len(told) != 1 || told[0].GetSession().GetKind() != fsmpb.SessionChange_ENDED {
				t.Errorf("told: %v", told)
			}
			r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: c.Session, Nonce: "m"}}}, "operation", "objectNotKnown")
			again := r.Connect("ts1", "n2")
			if again.Session == c.Session {
				t.Error("the client found the session that is over")
			}
			kept := again.Start(&fsmpb.StartMonitor{Device: "1000"})
			r.Take()
			r.Term++ // a new leader gives sessions their full life; this one has none
			r.Due()
			r.Due()
			if told := r.Take(); len(told) != 0 {
				t.Errorf("told again: %v", told)
			}
			_, there := r.M.View().Session(c.Session)
			if _, ok := fsmtest.DataOf(r.M.View()).Monitors.Get(kept); there || !ok || fsmtest.DataOf(r.M.View()).Monitors.Len() != 1 {
				t.Errorf("the session is there: %t; %d monitors are left", there, fsmtest.DataOf(r.M.View()).Monitors.Len())
			}
		})
	}
}

func TestManyUnclaimedMonitorsEndInParts(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = state.LevelBatchedMonitorEnd
	c := manyMonitors(r)
	r.Attach(c.Session, "again")
	r.Now += fsmtest.Data(r.M).Settings.UnclaimedMs
	r.Take()
	for part := range 3 {
		r.Due()
		if told := r.Take(); len(told) != state.BatchLimit {
			t.Errorf("part %d: %d monitors ended", part, len(told))
		}
	}
	if n := fsmtest.DataOf(r.M.View()).Monitors.Len(); n != 0 {
		t.Errorf("%d monitors are left", n)
	}
}
