package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// outageSentence replaces the survival sentence while clients receive nothing. Otherwise it is empty.
func (s *snapshot) outageSentence(found findings) string {
	return cmp.Or(s.exclusionSentence(), s.quorumSentence(found), unservedSentence(found), s.silenceSentence())
}

// leaderlessSentence says why the observer has no leader, or no usable state. Such a node always has a finding.
func (s *snapshot) leaderlessSentence(found findings) string {
	return cmp.Or(s.exclusionSentence(), s.islandSentence(found), s.quorumSentence(found), sentenceOf(found[0]))
}

// exclusionSentence claims nothing about the cluster, whose other members may serve without the observer.
func (s *snapshot) exclusionSentence() string {
	if !s.observer.DataRejected || s.observer.Stalemate != nil {
		return ""
	}
	return fmt.Sprintf("Node %s is excluded from the cluster, and serves no clients.", s.observer.ID)
}

func (s *snapshot) islandSentence(found findings) string {
	for _, f := range found {
		if finding.NodeAlone.Matches(f) && f.Node == s.observer.ID {
			return sentenceOf(f)
		}
	}
	return ""
}

func (s *snapshot) quorumSentence(found findings) string {
	switch cause := leaderlessCause(found); {
	case cause == nil:
		return ""
	case s.reachesQuorum() || cause == s.observer.Stalemate:
		return sentenceOf(cause)
	case s.leader != "": // it is about to lose that leader, or only its queries fail
		return sentenceOf(cause)
	case s.observer.Edge:
		return fmt.Sprintf("Edge %s has lost the cluster, and serves no clients: %s.", s.observer.ID, s.quorumRemedy(askAVoter))
	}
	todo := s.quorumRemedy("run linkctl status " + s.elsewhere() + ", to see whether the other voters serve")
	return fmt.Sprintf("Node %s cannot reach a quorum, and serves no clients: %s.", s.observer.ID, todo)
}

// sentenceOf joins a finding and the first step of its remedy.
func sentenceOf(f *apipb.Finding) string {
	text := f.Text
	if f.Node == "" { // otherwise it begins with the node's ID
		text = strings.ToUpper(text[:1]) + text[1:]
	}
	return text + because(firstStep(f.Todo)) + "."
}

func firstStep(remedy string) string {
	step, _, _ := strings.Cut(remedy, "; ")
	return step
}

func unservedSentence(found findings) string {
	f := first(found, finding.ClientsUnserved)
	if f == nil {
		return ""
	}
	return fmt.Sprintf("No required client of switch %s receives events: %s.", f.Object, firstStep(f.Todo))
}

// fullDiskSentence replaces the survival sentence, because a node is about to fail by itself.
func fullDiskSentence(found findings) string {
	for _, f := range found {
		if finding.IsFullDisk(f) && !f.Edge {
			return fmt.Sprintf("The data disk of node %s is full, so that node can exit at any time: %s.", f.Node, firstClause(f.Todo))
		}
	}
	return ""
}

func firstClause(remedy string) string {
	action, _, _ := strings.Cut(remedy, ": ")
	return action
}

func (s *snapshot) silenceSentence() string {
	for _, sw := range s.switches {
		if silence := s.silenceOf(sw.Name); silence > 0 {
			return fmt.Sprintf("Switch %s has been silent for %s: events and requests wait for its response.", sw.Name, silence.Truncate(100*time.Millisecond))
		}
	}
	return ""
}

// silenceOf is how long the leader has waited for a switch: on all its active links, or, before it has
// claimed one, on all that are open. It is 0 if one of them responds.
func (s *snapshot) silenceOf(sw string) time.Duration {
	var active, open []int64
	for _, l := range s.linksOf(sw) {
		switch {
		case l.Node != s.leader:
		case l.State == "active":
			active = append(active, l.SilentMs)
		case IsOpen(l):
			open = append(open, l.SilentMs)
		}
	}
	for _, silences := range [][]int64{active, open} {
		if len(silences) > 0 {
			return time.Duration(slices.Min(silences)) * time.Millisecond
		}
	}
	return 0
}
