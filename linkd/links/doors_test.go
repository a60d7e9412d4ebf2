package links_test

import (
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/linktest"
)

// linkStates says how a node has its links: "a=active b=spare".
func linkStates(n *linktest.Node) string {
	var out []string
	for _, l := range n.Links.Status() {
		out = append(out, l.Name+"="+string(l.State))
	}
	return strings.Join(out, " ")
}

// driven is the link that the state says is driven; empty: none.
func driven(v *fsm.State) string {
	if sw, ok := v.Switch("sw"); ok && sw.LinkUp {
		return sw.Link
	}
	return ""
}
