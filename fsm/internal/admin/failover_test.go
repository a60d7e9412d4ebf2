package admin_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestNewestFailoversOutlastAFloodOfAlarms(t *testing.T) {
	fsmtest.SingleRun(t, "it sets its feature levels itself")
	r := fsmtest.NewRig(t)
	r.Raise(state.LevelFailoverHistory)
	for term := range uint64(admin.MaxFailovers + 5) {
		r.Alarm(&fsmpb.ChangeAlarms{Failovers: []*fsmpb.Failover{{Term: term}, {Term: term, PauseUs: 7}}})
	}
	if raised := r.M.View().Counters().Alarm; raised != 0 || r.Alarms() != "" {
		t.Fatalf("failovers count as %d alarms: %s", raised, r.Alarms())
	}
	for id := range uint64(admin.MaxAlarms) {
		r.Alarm(&fsmpb.ChangeAlarms{Clear: []uint64{id}, Raise: []*fsmpb.Alarm{{Name: "link_lost", Object: fmt.Sprint(id)}}})
	}
	kept := slices.Collect(r.M.View().Failovers())
	if len(kept) != admin.MaxFailovers || kept[0].Term != 5 || kept[0].PauseUs != 7 {
		t.Errorf("kept %v, want the last version of each term from 5", kept)
	}
	fsmtest.CheckRestored(t, r.M)
}

func TestLevel14StoresNeitherFailoversNorOptionalClients(t *testing.T) {
	r := fsmtest.NewRig(t)
	r.Raise(14)
	r.Alarm(&fsmpb.ChangeAlarms{Failovers: []*fsmpb.Failover{{Term: 1}}})
	client := &fsmpb.Client{Name: "ts", Addresses: []string{"192.0.2.1"}, Optional: true}
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: client}}})
	_, stored := r.M.View().Client("ts")
	if failovers := slices.Collect(r.M.View().Failovers()); stored || len(failovers) > 0 {
		t.Errorf("the client is stored: %t; failovers: %v", stored, failovers)
	}
}
