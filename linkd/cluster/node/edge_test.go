package node

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/cluster/store/edgedisk"
)

// openEdge opens a node that supports edges, in either role.
func (v *virtual) openEdge(edge bool) *Node {
	if v.edges = map[string]bool{"e1": edge}; v.stores["e1"] == nil {
		v.stores["e1"] = store.Memory(store.Options{})
	}
	n := v.open("e1")
	if edgedisk.IsMemory(n.disk) {
		n.o.DiskLineage = v.lineage
	}
	return n
}

func TestEdgeIsNeverPromoted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtualTLS(t, 3, certificates(t, "", 0))
		defer v.close()
		lead := v.settle()
		v.register("n1", "n2", "n3")
		v.start(v.openEdge(true))
		if !lead.isEdge("e1") {
			t.Error("the edge was added before its role was committed")
		}

		older := applicant{ID: "e2", Disk: "d2", Address: "e2", Blank: true, Edge: true, Level: fsm.MaxLevel - 1}
		if err := lead.Members().admit(t.Context(), older); err == nil || !strings.Contains(err.Error(), "upgrade it first") || lead.isEdge("e2") {
			t.Errorf("an edge that cannot apply the log: %v", err)
		}

		gone := "n1"
		if lead.o.ID == gone {
			gone = "n2"
		}
		v.kill(gone)
		if err := lead.Members().Remove(t.Context(), gone, false); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * steady * attend)
		if votes := v.votes(); len(votes) != 2 || votes["e1"] != "" {
			t.Errorf("voters: %v", votes)
		}

		v.kill("e1")
		err := v.openEdge(false).Start(t.Context())
		if err == nil || !strings.Contains(err.Error(), "joined as an edge") {
			t.Errorf("start without the role: %v", err)
		}
	})
}

func TestEdgeReachesTheLeaderThroughAnotherVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtualTLS(t, 3, certificates(t, "", 0))
		defer v.close()
		lead := v.settle()
		v.register("n1", "n2", "n3")
		edge := v.openEdge(true)
		v.start(edge)
		v.register("e1")
		term := lead.Raft().CurrentTerm()

		v.net.Cut(lead.o.ID, "e1")
		for range 100 {
			if time.Sleep(100 * time.Millisecond); !edge.Role().Live() {
				t.Fatal("the edge is isolated, although it reaches a quorum")
			}
		}
		v.register("e1") // forwarded to the leader, and applied on the edge
		if now := lead.Raft().CurrentTerm(); now != term {
			t.Errorf("the term went from %d to %d", term, now)
		}

		via := v.nodes["n1"]
		for _, c := range []struct {
			node     *Node
			from, to string
		}{{via, "e1", "e1"}, {via, "e1", "no member"}, {edge, via.o.ID, "e1"}} {
			if (detours{c.node}).Forwards(c.from, c.to) {
				t.Errorf("%s forwards from %s to %s", c.node.o.ID, c.from, c.to)
			}
		}
	})
}
