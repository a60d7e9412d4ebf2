package links_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// eastAndWest has node a and link l1 at east, and node b and link l2 at west. Only a runs, and it keeps no spare.
func eastAndWest(t *testing.T) *linktest.Rig {
	r := linktest.NewUnstarted(t, nil, "a", "b")
	r.Configure("spares", "0")
	for _, at := range []struct{ site, node, link string }{{"east", "a", "l1"}, {"west", "b", "l2"}} {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: at.node, Site: at.site, Level: fsm.MaxLevel}}}})
		l, _ := r.State().Link(at.link)
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{
			Name: l.Name, Switch: "sw", Address: l.Address, Priority: l.Priority, Settings: []*fsmpb.Option{{Name: "site", Value: at.site}},
		}}}})
	}
	r.Nodes["a"].Start()
	r.Begin("a")
	return r
}

func linkedAt(sites ...string) func(*fsm.State) bool {
	return func(v *fsm.State) bool {
		sw, _ := v.Switch("sw")
		return slices.Equal(sw.LinkedSites, sites)
	}
}

// stayLinked fails if the linked sites change within three grace times.
func stayLinked(r *linktest.Rig, sites ...string) {
	r.T.Helper()
	for range 3 * links.LinkedSiteGrace / links.LinkedSitesEvery {
		time.Sleep(links.LinkedSitesEvery)
		r.Await(0, "the same linked sites", linkedAt(sites...))
	}
}

func TestSiteWithoutNodesIsLinkedWhileItsLinkWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := eastAndWest(t)
		defer r.Close()
		r.Await(time.Second, "both sites", linkedAt("east", "west"))
		active, _ := r.State().Link("l1")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: active.Term, Lost: []string{"b"}}}})
		stayLinked(r, "east", "west")

		r.Nodes["a"].Resign()
		r.Nodes["a"].Lead()
		stayLinked(r, "east", "west")

		r.Fault(switchsim.Fault{Kind: "refuse", Link: 2, Seconds: 20})
		r.Fault(switchsim.Fault{Kind: "drop", Link: 2})
		r.Await(links.LinkedSiteGrace+2*time.Second, "the loss of west", linkedAt("east"))
		r.Await(time.Minute, "its return", linkedAt("east", "west"))
	})
}

func TestLinkWithoutASiteCountsForAnySite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a")
		defer r.Close()
		r.Nodes["a"].Start()
		r.Begin("a")
		r.Await(time.Second, "any site", linkedAt(""))
	})
}
