package links_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/placer"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/transport/switchsim"
)

// nextClaim returns the link that the first claim after a fault has made active.
func nextClaim(r *linktest.Rig, fault func()) *fsm.Link {
	r.T.Helper()
	epoch := r.Epoch()
	fault()
	r.Await(5*time.Second, "the claim", func(*fsm.State) bool { return r.Epoch() > epoch })
	sw, _ := r.State().Switch("sw")
	if sw.Epoch != epoch+1 {
		r.T.Errorf("there were %d claims", sw.Epoch-epoch)
	}
	l, _ := r.State().Link(sw.Link)
	return l
}

// crashToIncompleteStandby kills a, and has b lead although its standby on l1 lacks a monitor.
func crashToIncompleteStandby(r *linktest.Rig) {
	dropStandbyMonitor(r.Nodes["b"], "1905")
	r.Nodes["a"].Kill()
	r.Nodes["b"].Lead()
}

// The surveys are slow, so the claim must wait for them.
func TestLeaderWithAGapTransfersBeforeItsClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b", "c")
		defer r.Close()
		r.LeadWithTransfers(func(n *linktest.Node, o *linktest.Setup) {
			o.Survey = func(ctx context.Context, node string, request []byte) ([]byte, error) {
				time.Sleep(20 * time.Millisecond)
				return n.Survey(ctx, node, request)
			}
		})
		if l := nextClaim(r, func() { crashToIncompleteStandby(r) }); l.Node != "c" {
			t.Errorf("%s has claimed the link, want c", l.Node)
		}
	})
}

func TestClaimWaitsForARepeatedTransferToABetterStandby(t *testing.T) {
	for _, drained := range []bool{false, true} {
		t.Run(fmt.Sprint("drained ", drained), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, nil, "a", "b", "c")
				defer r.Close()
				var failed atomic.Bool
				r.LeadWithTransfers(func(_ *linktest.Node, o *linktest.Setup) {
					handOver := o.TransferLeadership
					o.TransferLeadership = func(ctx context.Context, to string) error {
						if !failed.Swap(true) {
							return errors.New("the connection is silent")
						}
						return handOver(ctx, to)
					}
				})
				r.Must(&fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: "b", Drained: drained}}})
				if l := nextClaim(r, func() { crashToIncompleteStandby(r) }); l.Node != "c" || !failed.Load() {
					t.Errorf("%s has claimed the link, want c after one failed transfer", l.Node)
				}
			})
		})
	}
}

// b is at the preferred site, but cannot become leader for that reason, because it does not reach c.
func TestRejectedOptionalMoveDoesNotDelayAnUrgentOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b", "c")
		defer r.Close()
		r.Configure("spares", "0")
		r.LeadWithTransfers(func(n *linktest.Node, o *linktest.Setup) {
			o.PreferredSite = "east"
			o.Survey = func(ctx context.Context, node string, request []byte) ([]byte, error) {
				if n.ID == "b" && node == "c" {
					return nil, errors.New("no route")
				}
				return n.Survey(ctx, node, request)
			}
		})
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "b", Site: "east"}}}})
		time.Sleep(time.Minute + placement.SurveyEvery/2)
		reset := func() {
			for _, x := range r.Sim.CSTA.Associations() {
				if x.Peer == "node:a" {
					r.Fault(switchsim.Fault{Kind: "drop", Association: x.ID})
				}
			}
		}
		if l := nextClaim(r, reset); l.Node == "a" {
			t.Error("a has claimed a new connection, although the other nodes have anchors")
		}
	})
}

func TestAnchoredLinkIsPreferredToAnOlderOneWithAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b", "c")
		defer r.Close()
		r.LeadWithTransfers(nil)
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l2", Switch: "sw", Address: "switch:2", Priority: 2}}}})
		time.Sleep(2 * anchor.MaxLag)
		if r.Nodes["b"].Link("l2").Covered == 0 {
			t.Fatal("b has no standby on l2")
		}
		if l := nextClaim(r, func() { crashToIncompleteStandby(r) }); l.Node != "b" || l.Name != "l2" {
			t.Errorf("%s has claimed %s, want b to claim l2", l.Node, l.Name)
		}
	})
}

// The old leader has offered to read on, but has restarted since.
func TestOfferOfAnOldLeaderDoesNotReplaceAnAnchor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b", "c")
		defer r.Close()
		r.LeadWithTransfers(nil)
		l := nextClaim(r, func() {
			dropStandbyMonitor(r.Nodes["b"], "1905")
			r.Nodes["a"].Resign()
			r.Await(time.Second, "the offer", func(v *fsm.State) bool { l, _ := v.Link("l1"); return l.Reason == links.HandingOver })
			r.Nodes["a"].Kill()
			r.Revive("a")
			r.Nodes["b"].Lead()
		})
		if l.Node != "c" {
			t.Errorf("%s has claimed the link, want c", l.Node)
		}
	})
}

// The old leader may be stopping. b has no anchor, because the switch refuses it a monitor.
func TestPlannedSwitchoverWithAGapDoesNotReturnToTheOldLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b")
		defer r.Close()
		r.LeadWithTransfers(nil)
		switchover := func(from, to string) func() {
			return func() {
				r.Nodes[from].Resign()
				r.Nodes[to].Lead()
			}
		}
		nextClaim(r, switchover("a", "b"))
		time.Sleep(2 * anchor.MaxLag)
		r.Fault(switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}, Device: "1905", Error: "operation/generic"})
		dropStandbyMonitor(r.Nodes["a"], "1905")
		if l := nextClaim(r, switchover("b", "a")); l.Node != "a" {
			t.Errorf("%s has claimed the link, want a", l.Node)
		}
	})
}

// c has the missing events, but a transfer to it fails for a time.
func TestClaimWaitsForASuccessorOnlyWhileItAdvances(t *testing.T) {
	const quorumWait = 2 * time.Second
	for name, test := range map[string]struct {
		advancing     bool
		behindFor     time.Duration
		claimant      string
		missesSurveys bool
	}{
		"it catches up":          {true, placer.SuccessorWait - 3*time.Second, "c", false},
		"it misses some surveys": {true, 8 * time.Second, "c", true},
		"it never catches up":    {true, time.Hour, "b", false},
		"it has stalled":         {false, 2 * quorumWait, "b", false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, nil, "a", "b", "c")
				defer r.Close()
				var caughtUp, silent atomic.Bool
				r.LeadWithTransfers(func(n *linktest.Node, o *linktest.Setup) {
					o.Survey = func(ctx context.Context, node string, request []byte) ([]byte, error) {
						if silent.Load() {
							return nil, errors.New("no response")
						}
						return n.Survey(ctx, node, request)
					}
					handOver := o.TransferLeadership
					o.Advancing = func(string) bool { return test.advancing }
					o.TransferLeadership = func(ctx context.Context, to string) error {
						if !caughtUp.Load() {
							return errors.New("it is behind")
						}
						return handOver(ctx, to)
					}
				})
				epoch := r.Epoch()
				defer time.AfterFunc(test.behindFor, func() { caughtUp.Store(true) }).Stop()
				defer time.AfterFunc(4*time.Second, func() { silent.Store(test.missesSurveys) }).Stop()
				defer time.AfterFunc(5*time.Second, func() { silent.Store(false) }).Stop()
				crashToIncompleteStandby(r)
				r.Await(placer.SuccessorWait+quorumWait, "the claim", func(*fsm.State) bool { return r.Epoch() > epoch })
				sw, _ := r.State().Switch("sw")
				if l, _ := r.State().Link(sw.Link); l.Node != test.claimant {
					t.Errorf("%s has claimed the link, want %s", l.Node, test.claimant)
				}
			})
		})
	}
}

// The outage has only just begun, so no probe is overdue yet. Another node's standby may resume first.
func TestClaimWithAGapWaitsForTheSwitchToRespond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b")
		defer r.Close()
		for _, n := range r.Nodes { // without transfers, the claim awaits no other voter's report
			n.Start()
		}
		r.Begin("a")
		time.Sleep(2 * anchor.MaxLag)
		epoch := r.Epoch()
		dropStandbyMonitor(r.Nodes["b"], "1905")
		r.Nodes["a"].Kill()
		r.Fault(switchsim.Fault{Kind: "hang", Seconds: 3})
		time.Sleep(300 * time.Millisecond)
		r.Nodes["b"].Lead()
		time.Sleep(1500 * time.Millisecond)
		if r.Epoch() != epoch {
			t.Error("the link was claimed before it had responded")
		}
		r.Await(10*time.Second, "the claim", func(*fsm.State) bool { return r.Epoch() > epoch })
	})
}

// A majority responds at once, but only the missing voter has the events of the lost link.
func TestClaimWithAGapWaitsForAVoterThatHasJustResponded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b", "c")
		defer r.Close()
		r.Configure("spares", "0")
		var unreachable atomic.Value
		r.LeadWithTransfers(func(n *linktest.Node, o *linktest.Setup) {
			o.Survey = func(ctx context.Context, node string, request []byte) ([]byte, error) {
				if unreachable.Load() == node {
					return nil, errors.New("the connection is silent")
				}
				return n.Survey(ctx, node, request)
			}
		})
		keeper := "c"
		if r.Nodes["b"].Link("l2").CoversAll {
			keeper = "b"
		}
		claimed := nextClaim(r, func() {
			unreachable.Store(keeper)
			r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
			time.Sleep(500 * time.Millisecond)
			unreachable.Store("")
		})
		if claimed.Node != keeper {
			t.Errorf("%s has claimed the link, want %s", claimed.Node, keeper)
		}
	})
}
