package node

import (
	"testing"
	"testing/synctest"
)

func TestEveryNodeLearnsOfADismissalFromItsNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		v.settle()
		v.register("n1", "n2", "n3")
		lead := v.settle()
		lead.Dismiss("a")
		followers := v.followers(lead)
		for _, n := range append(followers, lead) {
			if !n.Dismissed(t.Context(), lead.o.ID, "a") {
				t.Errorf("%s does not learn of the dismissal", n.o.ID)
			}
			if n.Dismissed(t.Context(), lead.o.ID, "b") || n.Dismissed(t.Context(), followers[0].o.ID, "a") {
				t.Errorf("%s finds a dismissal of another connection, or on another node", n.o.ID)
			}
		}
	})
}
