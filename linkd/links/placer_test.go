package links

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
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
	"github.com/holdline/holdline/linkd/links/internal/placer"
	"github.com/holdline/holdline/transport/switchsim"
)

// leadWithSurveys starts all nodes with surveys and leadership transfers, has a lead, and waits for
// final anchors.
func (r *rig) leadWithSurveys(adjust func(*rigNode, *Options)) {
	r.reaching(false)
	for _, n := range r.nodes {
		transfers := n.adjust
		n.adjust = func(o *Options) {
			transfers(o)
			o.Survey = n.survey
			adjust(n, o)
		}
		n.start()
	}
	r.begin("a")
	time.Sleep(2 * anchor.MaxLag)
}

// nextClaim returns the link that the first claim after a fault has made active.
func (r *rig) nextClaim(fault func()) *fsm.Link {
	r.t.Helper()
	epoch := r.epoch()
	fault()
	r.await(5*time.Second, "the claim", func(*fsm.State) bool { return r.epoch() > epoch })
	sw, _ := r.state().Switch("sw")
	if sw.Epoch != epoch+1 {
		r.t.Errorf("there were %d claims", sw.Epoch-epoch)
	}
	l, _ := r.state().Link(sw.Link)
	return l
}

// crashToIncompleteStandby kills a, and has b lead although its standby on l1 lacks a monitor.
func (r *rig) crashToIncompleteStandby() {
	r.nodes["b"].dropStandbyMonitor("1905")
	r.nodes["a"].kill()
	r.nodes["b"].lead()
}

// The surveys are slow, so the claim must wait for them.
func TestLeaderWithAGapTransfersBeforeItsClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b", "c")
		defer r.close()
		r.leadWithSurveys(func(n *rigNode, o *Options) {
			o.Survey = func(ctx context.Context, node string, request []byte) ([]byte, error) {
				time.Sleep(20 * time.Millisecond)
				return n.survey(ctx, node, request)
			}
		})
		if l := r.nextClaim(r.crashToIncompleteStandby); l.Node != "c" {
			t.Errorf("%s has claimed the link, want c", l.Node)
		}
	})
}

func TestClaimWaitsForARepeatedTransferToABetterStandby(t *testing.T) {
	for _, drained := range []bool{false, true} {
		t.Run(fmt.Sprint("drained ", drained), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stillRig(t, nil, "a", "b", "c")
				defer r.close()
				var failed atomic.Bool
				r.leadWithSurveys(func(_ *rigNode, o *Options) {
					handOver := o.HandOver
					o.HandOver = func(ctx context.Context, to string) error {
						if !failed.Swap(true) {
							return errors.New("the connection is silent")
						}
						return handOver(ctx, to)
					}
				})
				r.must(&fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: "b", Drained: drained}}})
				if l := r.nextClaim(r.crashToIncompleteStandby); l.Node != "c" || !failed.Load() {
					t.Errorf("%s has claimed the link, want c after one failed transfer", l.Node)
				}
			})
		})
	}
}

// b is at the preferred site, but cannot become leader for that reason, because it does not reach c.
func TestRejectedOptionalMoveDoesNotDelayAnUrgentOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b", "c")
		defer r.close()
		r.configure("spares", "0")
		r.leadWithSurveys(func(n *rigNode, o *Options) {
			o.PreferredSite = "east"
			o.Survey = func(ctx context.Context, node string, request []byte) ([]byte, error) {
				if n.id == "b" && node == "c" {
					return nil, errors.New("no route")
				}
				return n.survey(ctx, node, request)
			}
		})
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "b", Site: "east"}}}})
		time.Sleep(time.Minute + placement.SurveyEvery/2)
		reset := func() {
			for _, x := range r.sim.CSTA.Associations() {
				if x.Peer == "node:a" {
					r.fault(switchsim.Fault{Kind: "drop", Association: x.ID})
				}
			}
		}
		if l := r.nextClaim(reset); l.Node == "a" {
			t.Error("a has claimed a new connection, although the other nodes have anchors")
		}
	})
}

func TestAnchoredLinkIsPreferredToAnOlderOneWithAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b", "c")
		defer r.close()
		r.leadWithSurveys(func(*rigNode, *Options) {})
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l2", Switch: "sw", Address: "switch:2", Priority: 2}}}})
		time.Sleep(2 * anchor.MaxLag)
		if r.nodes["b"].link("l2").Covered == 0 {
			t.Fatal("b has no standby on l2")
		}
		if l := r.nextClaim(r.crashToIncompleteStandby); l.Node != "b" || l.Name != "l2" {
			t.Errorf("%s has claimed %s, want b to claim l2", l.Node, l.Name)
		}
	})
}

// The old leader has offered to read on, but has restarted since.
func TestOfferOfAnOldLeaderDoesNotReplaceAnAnchor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b", "c")
		defer r.close()
		r.leadWithSurveys(func(*rigNode, *Options) {})
		l := r.nextClaim(func() {
			r.nodes["b"].dropStandbyMonitor("1905")
			r.nodes["a"].resign()
			r.await(time.Second, "the offer", func(v *fsm.State) bool { l, _ := v.Link("l1"); return l.Reason == HandingOver })
			r.nodes["a"].kill()
			r.revive("a")
			r.nodes["b"].lead()
		})
		if l.Node != "c" {
			t.Errorf("%s has claimed the link, want c", l.Node)
		}
	})
}

// The old leader may be stopping. b has no anchor, because the switch refuses it a monitor.
func TestPlannedSwitchoverWithAGapDoesNotReturnToTheOldLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b")
		defer r.close()
		r.leadWithSurveys(func(*rigNode, *Options) {})
		switchover := func(from, to string) func() {
			return func() {
				r.nodes[from].resign()
				r.nodes[to].lead()
			}
		}
		r.nextClaim(switchover("a", "b"))
		time.Sleep(2 * anchor.MaxLag)
		r.fault(switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}, Device: "1905", Error: "operation/generic"})
		r.nodes["a"].dropStandbyMonitor("1905")
		if l := r.nextClaim(switchover("b", "a")); l.Node != "a" {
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
				r := stillRig(t, nil, "a", "b", "c")
				defer r.close()
				var caughtUp, silent atomic.Bool
				r.leadWithSurveys(func(n *rigNode, o *Options) {
					o.Survey = func(ctx context.Context, node string, request []byte) ([]byte, error) {
						if silent.Load() {
							return nil, errors.New("no response")
						}
						return n.survey(ctx, node, request)
					}
					handOver := o.HandOver
					o.Advancing = func(string) bool { return test.advancing }
					o.HandOver = func(ctx context.Context, to string) error {
						if !caughtUp.Load() {
							return errors.New("it is behind")
						}
						return handOver(ctx, to)
					}
				})
				epoch := r.epoch()
				defer time.AfterFunc(test.behindFor, func() { caughtUp.Store(true) }).Stop()
				defer time.AfterFunc(4*time.Second, func() { silent.Store(test.missesSurveys) }).Stop()
				defer time.AfterFunc(5*time.Second, func() { silent.Store(false) }).Stop()
				r.crashToIncompleteStandby()
				r.await(placer.SuccessorWait+quorumWait, "the claim", func(*fsm.State) bool { return r.epoch() > epoch })
				sw, _ := r.state().Switch("sw")
				if l, _ := r.state().Link(sw.Link); l.Node != test.claimant {
					t.Errorf("%s has claimed the link, want %s", l.Node, test.claimant)
				}
			})
		})
	}
}
