package operator

import (
	"errors"

	"github.com/holdline/holdline/fsm"
)

var errLostEdge = errors.New("the leader cannot reach it")

func (s *Service) stranded(n *fsm.Node) bool { return s.o.Stranded != nil && s.o.Stranded(n) }

// isLostEdge reports whether a node is an edge that the leader has lost. Status does not wait for it.
func isLostEdge(n *fsm.Node) bool { return n.GetEdge() && n.GetCutOff() }
