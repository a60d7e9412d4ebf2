package health_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// stopEvents has a link's server send no events, or with 0 percent all of them again.
func stopEvents(r *linktest.Rig, link int, percent float64) {
	r.Fault(switchsim.Fault{Kind: "lose", Link: link, Percent: percent})
}

// calls makes a short call between two of six phones every second.
func calls(r *linktest.Rig, seconds int) {
	for i := range seconds {
		from := 1900 + i%3*2
		call := r.Do(switchsim.Move{Action: "dial", Device: fmt.Sprint(from), To: fmt.Sprint(from + 1)})
		r.Do(switchsim.Move{Action: "clearcall", Call: call})
		time.Sleep(time.Second)
	}
}

func isMarked(r *linktest.Rig, link string) bool {
	l, _ := r.State().Link(link)
	return l.Eventless != nil
}

func notes(n *linktest.Node, link string) (names []string) {
	for _, note := range n.Links.BrokenAssumptions(link) {
		names = append(names, note.Name)
	}
	return names
}

func TestNoFailbackToAServerWithoutEvents(t *testing.T) {
	for _, name := range short.First([]string{"hot", "no spare"}) {
		refusalCases[name].run(t, func(r *linktest.Rig) {
			start, epoch := r.Now(), r.Epoch()
			stopEvents(r, 1, 100)
			calls(r, 5)
			r.Await(20*time.Second, "the other link", monitoredOn("l2"))
			time.Sleep(time.Minute) // new connections anchor, and miss nothing
			calls(r, 10)
			wantClaims(r, epoch, 1)
			inUse, _ := r.State().Link("l2")
			if got := notes(r.Nodes[inUse.Node], "l1"); !slices.Equal(got, []string{"move_waiting", "link_eventless"}) {
				t.Errorf("%s: the leader notes %v", name, got)
			}

			stopEvents(r, 1, 0)
			calls(r, 10)
			r.Await(10*time.Second, "the failback", monitoredOn("l1"))
			wantClaims(r, epoch, 2)
			r.SameEvents(start)
			if gaps := r.ReportedGaps(start.Feed); len(gaps) > 0 || isMarked(r, "l1") {
				t.Errorf("%s: gaps %v, marked: %t", name, gaps, isMarked(r, "l1"))
			}
		})
	}
}

func TestStandbyWithoutEventsCoversNothingButIsTheLastResort(t *testing.T) {
	refusalCase{}.run(t, func(r *linktest.Rig) {
		a, start := r.Nodes["a"], r.Now()
		stopEvents(r, 2, 100)
		time.Sleep(time.Minute)
		if !a.Link("l2").CoversAll {
			t.Error("a standby that has missed nothing has lost its cover")
		}
		calls(r, 7)
		for _, when := range []string{"after the calls", "on a new connection"} {
			if l := a.Link("l2"); l.State != links.Spare || l.CoversAll || l.Covered > 0 || !isMarked(r, "l2") {
				t.Errorf("%s: %+v, marked: %t", when, l, isMarked(r, "l2"))
			}
			_ = a.Links.Restart("l2")
			time.Sleep(20 * time.Second)
		}

		r.Fault(switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 600})
		r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
		r.Await(10*time.Second, "the last resort", monitoredOn("l2"))
		stopEvents(r, 2, 0)
		calls(r, 1)
		if !r.ReportedGaps(start.Feed)["1909"] || isMarked(r, "l2") {
			t.Errorf("gaps %v, marked: %t; want a gap for a quiet device too, and no mark", r.ReportedGaps(start.Feed), isMarked(r, "l2"))
		}
	})
}

func TestLinkThatStoppedJustBeforeItsClaimReportsAGap(t *testing.T) {
	refusalCase{nodes: 1}.run(t, func(r *linktest.Rig) {
		start := r.Now()
		stopEvents(r, 2, 100)
		calls(r, 2)
		r.Fault(switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 600})
		r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
		r.Await(30*time.Second, "the gap", func(*fsm.State) bool { return len(r.ReportedGaps(start.Feed)) > 0 })
	})
}

func TestMoveToAPreferredSiteWaitsForCover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b", "c")
		defer r.Close()
		r.LeadWithTransfers(func(_ *linktest.Node, o *linktest.Setup) { o.PreferredSite = "east" })
		r.Net.Cut("node:c", "switch:1") // it stands by on the other link
		stopEvents(r, 2, 100)
		calls(r, 2)
		epoch := r.Epoch()
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "c", Site: "east", Level: fsm.MaxLevel}}}})
		time.Sleep(time.Minute)
		wantClaims(r, epoch, 0)
		if got := notes(r.Nodes["a"], "l1"); !slices.Equal(got, []string{"move_waiting"}) {
			t.Errorf("the leader notes %v", got)
		}
		stopEvents(r, 2, 0)
		calls(r, 3)
		r.Await(10*time.Second, "the move", linktest.ServedBy("c"))
	})
}
