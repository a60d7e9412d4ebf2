package links

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/internal/anchor"
	"github.com/holdline/holdline/linkd/links/internal/phase"
	"github.com/holdline/holdline/transport/switchsim"
)

// leadUntil has the node lead until its connection is in a phase before the claim.
func (n *rigNode) leadUntil(want phase.Phase) {
	n.t.Helper()
	n.lead()
	for range 1000 {
		synctest.Wait()
		if now, _ := n.links.PhaseOf("l1"); now == want {
			return
		}
		time.Sleep(time.Millisecond)
	}
	n.t.Fatalf("node %s did not reach the phase %s", n.id, want)
}

// Node b loses its term before its claim. Its connection must stand by as before: it keeps its buffer, and
// sends the requests of a later claim.
func TestDeposedLeaderRestoresItsHotStandby(t *testing.T) {
	for _, deposedIn := range []phase.Phase{phase.AwaitingOffer, phase.Settling} {
		t.Run(string(deposedIn), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, nil, "a", "b")
				defer r.close()
				a, b := r.nodes["a"], r.nodes["b"]
				r.begin("a")
				time.Sleep(2 * anchor.MaxLag)
				from, epoch, initiated := r.state().Feed().Last(), r.epoch(), b.countInitiated("1900")
				_, before := b.links.PhaseOf("l1")
				if deposedIn == phase.Settling {
					a.resign() // which offers its link
				}
				b.leadUntil(deposedIn)
				a.Mute(true) // so that only b has the next call
				r.do(switchsim.Move{Action: "clearcall", Call: r.do(switchsim.Move{Action: "dial", Device: "1900", To: "+15550000001"})})
				synctest.Wait()
				b.resign()
				if now, conn := b.links.PhaseOf("l1"); now != phase.Standby || conn != before || r.epoch() != epoch {
					t.Fatalf("after the term: phase %s, same connection %t, epoch %d; want a standby in epoch %d", now, conn == before, r.epoch(), epoch)
				}

				a.kill()
				if r.takeOver("b", from) {
					t.Error("the failover to the restored standby caused messagesLost")
				}
				if _, conn := b.links.PhaseOf("l1"); conn != before {
					t.Error("the restored standby was replaced before it had resynced")
				}
				if n := initiated.Load(); n != 1 {
					t.Errorf("the buffered ServiceInitiated was committed %d times, want once", n)
				}
			})
		})
	}
}

// A warm standby that has started monitors for a claim cannot return to having none.
func TestDeposedLeaderClosesItsWarmStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b")
		defer r.close()
		r.configure("standby", "warm")
		a, b := r.nodes["a"], r.nodes["b"]
		a.start()
		b.start()
		r.begin("a")
		_, before := b.links.PhaseOf("l1")
		b.leadUntil(phase.AwaitingOffer)
		b.resign()
		time.Sleep(10 * time.Second)
		if _, conn := b.links.PhaseOf("l1"); conn == nil || conn == before {
			t.Errorf("open: %t, same connection: %t; want a new one", conn != nil, conn == before)
		}
		monitoring := 0
		for _, x := range r.sim.CSTA.Associations() {
			monitoring += min(x.Monitors, 1)
		}
		if monitoring != 1 {
			t.Errorf("%d associations have monitors, want only the active link", monitoring)
		}
	})
}
