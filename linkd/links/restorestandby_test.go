package links_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/phase"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/transport/switchsim"
)

// leadUntil has the node lead until its connection is in a phase before the claim.
func leadUntil(n *linktest.Node, want phase.Phase) {
	n.T.Helper()
	n.Lead()
	for range 1000 {
		synctest.Wait()
		if now, _ := n.Links.PhaseOf("l1"); now == want {
			return
		}
		time.Sleep(time.Millisecond)
	}
	n.T.Fatalf("node %s did not reach the phase %s", n.ID, want)
}

// Node b loses its term before its claim. Its connection must stand by as before: it keeps its buffer, and
// sends the requests of a later claim.
func TestDeposedLeaderRestoresItsHotStandby(t *testing.T) {
	for _, deposedIn := range []phase.Phase{phase.AwaitingOffer, phase.Settling} {
		t.Run(string(deposedIn), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, nil, "a", "b")
				defer r.Close()
				a, b := r.Nodes["a"], r.Nodes["b"]
				r.Begin("a")
				time.Sleep(2 * anchor.MaxLag)
				from, epoch, initiated := r.State().Feed().Last(), r.Epoch(), countInitiated(b, "1900")
				_, before := b.Links.PhaseOf("l1")
				if deposedIn == phase.Settling {
					a.Resign() // which offers its link
				}
				leadUntil(b, deposedIn)
				a.Mute(true) // so that only b has the next call
				r.Do(switchsim.Move{Action: "clearcall", Call: r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "+15550000001"})})
				synctest.Wait()
				b.Resign()
				if now, conn := b.Links.PhaseOf("l1"); now != phase.Standby || conn != before || r.Epoch() != epoch {
					t.Fatalf("after the term: phase %s, same connection %t, epoch %d; want a standby in epoch %d", now, conn == before, r.Epoch(), epoch)
				}

				a.Kill()
				synctest.Wait()
				snapshots, _ := r.Asked("SnapshotDevice")
				if takeOver(r, "b", from) {
					t.Error("the failover to the restored standby caused messagesLost")
				}
				if _, conn := b.Links.PhaseOf("l1"); conn != before {
					t.Error("the restored standby was replaced before it had resynced")
				}
				if n := initiated.Load(); n != 1 {
					t.Errorf("the buffered ServiceInitiated was committed %d times, want once", n)
				}
				time.Sleep(5 * time.Second)
				if now, _ := r.Asked("SnapshotDevice"); now == snapshots {
					t.Error("the audit after the claim requested no snapshot")
				}
			})
		})
	}
}

// A warm standby that has started monitors for a claim cannot return to having none.
func TestDeposedLeaderClosesItsWarmStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b")
		defer r.Close()
		r.Configure("standby", "warm")
		a, b := r.Nodes["a"], r.Nodes["b"]
		a.Start()
		b.Start()
		r.Begin("a")
		_, before := b.Links.PhaseOf("l1")
		leadUntil(b, phase.AwaitingOffer)
		b.Resign()
		time.Sleep(10 * time.Second)
		if _, conn := b.Links.PhaseOf("l1"); conn == nil || conn == before {
			t.Errorf("open: %t, same connection: %t; want a new one", conn != nil, conn == before)
		}
		monitoring := 0
		for _, x := range r.Sim.CSTA.Associations() {
			monitoring += min(x.Monitors, 1)
		}
		if monitoring != 1 {
			t.Errorf("%d associations have monitors, want only the active link", monitoring)
		}
	})
}
