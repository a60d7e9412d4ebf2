package links

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

// eastAndWest has node a and link l1 at east, and node b and link l2 at west. Only a runs, and it keeps no spare.
func eastAndWest(t *testing.T) *rig {
	r := stillRig(t, nil, "a", "b")
	r.configure("spares", "0")
	for _, at := range []struct{ site, node, link string }{{"east", "a", "l1"}, {"west", "b", "l2"}} {
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: at.node, Site: at.site, Level: fsm.MaxLevel}}}})
		l, _ := r.state().Link(at.link)
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{
			Name: l.Name, Switch: "sw", Address: l.Address, Priority: l.Priority, Settings: []*fsmpb.Option{{Name: "site", Value: at.site}},
		}}}})
	}
	r.nodes["a"].start()
	r.begin("a")
	return r
}

func linkedAt(sites ...string) func(*fsm.State) bool {
	return func(v *fsm.State) bool {
		sw, _ := v.Switch("sw")
		return slices.Equal(sw.LinkedSites, sites)
	}
}

// stayLinked fails if the linked sites change within three grace times.
func (r *rig) stayLinked(sites ...string) {
	r.t.Helper()
	for range 3 * linkedSiteGrace / linkedSitesEvery {
		time.Sleep(linkedSitesEvery)
		r.await(0, "the same linked sites", linkedAt(sites...))
	}
}

func TestSiteWithoutNodesIsLinkedWhileItsLinkWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := eastAndWest(t)
		defer r.close()
		r.await(time.Second, "both sites", linkedAt("east", "west"))
		active, _ := r.state().Link("l1")
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: active.Term, Lost: []string{"b"}}}})
		r.stayLinked("east", "west")

		r.nodes["a"].resign()
		r.nodes["a"].lead()
		r.stayLinked("east", "west")

		r.fault(switchsim.Fault{Kind: "refuse", Link: 2, Seconds: 20})
		r.fault(switchsim.Fault{Kind: "drop", Link: 2})
		r.await(linkedSiteGrace+2*time.Second, "the loss of west", linkedAt("east"))
		r.await(time.Minute, "its return", linkedAt("east", "west"))
	})
}

func TestLinkWithoutASiteIsReportedOnlyAtItsLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRigAt(t, fsm.LevelReachableSignOns-1, nil, "a")
		defer r.close()
		r.nodes["a"].start()
		r.begin("a")
		r.stayLinked()
		r.raise(fsm.LevelReachableSignOns)
		r.await(time.Second, "any site", linkedAt(""))
	})
}
