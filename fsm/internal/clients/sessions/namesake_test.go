package sessions_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func opensFrom(peer string) *fsmpb.OpenSession {
	o := opens("ts", peer)
	o.Attach.Peer = peer
	return o
}

// Two clients share a name. The session of one expires, and the other leaves its session free.
func TestClientThatMayHaveTakenANamesakesSessionReceivesAReport(t *testing.T) {
	const expiredHost, otherHost = "10.0.0.1", "10.0.0.2"
	for name, c := range map[string]struct {
		level          uint32
		stayer, taker  string // their hosts
		laterMS        int64
		expectedReport bool
	}{
		"the expired client returns":          {state.LevelExpiredNamesakes, otherHost, expiredHost, 0, true},
		"it returns after days":               {state.LevelExpiredNamesakes, otherHost, expiredHost, 48 * state.Hour, true},
		"the other client returns":            {state.LevelExpiredNamesakes, otherHost, otherHost, 0, false},
		"one of two on one host returns":      {state.LevelExpiredNamesakes, expiredHost, expiredHost, 0, true},
		"a second one there has been retired": {state.LevelExpiredNamesakes, expiredHost, expiredHost, 25 * state.Hour, false},
		"an earlier level":                    {state.LevelExpiredNamesakes - 1, otherHost, expiredHost, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := standAt(t, c.level)
			monitor := &fsmpb.StartMonitor{Device: "1000"}
			expired := r.Come(opensFrom(expiredHost + ":1"))
			expired.Start(monitor)
			second := opensFrom(c.stayer + ":2")
			r.Held(second)
			expired.Answers()
			stayer := r.Come(second)
			stayer.Start(monitor)
			r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: expired.Session}}})
			r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_AdvanceClock{AdvanceClock: &fsmpb.AdvanceClock{ToMs: r.M.View().TimeMS() + c.laterMS}}})
			stayer.Leaves()

			taker := r.Come(opensFrom(c.taker + ":3"))
			r.Take()
			taker.Start(monitor)
			started := r.Replies()[0].GetMonitor()
			fsmtest.Diff(t, "resumed, and reported", []bool{started.Resumed, started.Unproven}, []bool{true, c.expectedReport})
		})
	}
}
