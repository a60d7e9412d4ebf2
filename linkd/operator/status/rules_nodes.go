package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func unreachableNodes(s *snapshot) (found findings) {
	for _, m := range s.members {
		if text := s.contactFault(m); text != "" && !finding.IsExcluded(m) {
			todo := remedy(text, "check that linkd is running there, and that the nodes can reach each other's Raft and API ports")
			found = append(found, ofNode(m.Id, finding.NodeUnreachable.New(finding.Degraded, m.Id, todo, "%s", text)))
		}
	}
	return found
}

// contactFault describes a member's broken connections, from its own report and those of the leader's
// followers. It is empty if there are none.
func (s *snapshot) contactFault(m *apipb.Member) string {
	var from []string
	var last *apipb.Unreached
	for _, o := range s.members {
		for _, u := range o.Unreached {
			if u.Id == m.Id && o.Leader == s.leader {
				from, last = append(from, o.Id), u
			}
		}
	}
	own := s.ownContactFault(m)
	if last == nil {
		return own
	}
	text := fmt.Sprintf("%s; %s cannot reach it at %s", cmp.Or(own, "responds"), enumerate(from), last.Address)
	if last.Error != m.Error {
		text += because(last.Error)
	}
	return text
}

func (s *snapshot) ownContactFault(m *apipb.Member) string {
	switch {
	case m.Error != "":
		return "is unreachable: " + m.Error
	case s.leader == "", m.Leader == s.leader, m.Term == 0: // its Raft has not started
		return ""
	case m.Leader == "":
		return "has no contact with a leader"
	}
	return "follows " + m.Leader + ", not " + s.leader
}

// remedy returns the advice for a failed connection between two nodes.
func remedy(failure, otherwise string) string {
	if strings.Contains(failure, "secret") {
		return "compare the nodes' secrets, for example with sha256sum on the secret files"
	}
	return otherwise
}

// reportsOfNodes passes on each member's findings about itself.
func reportsOfNodes(s *snapshot) (found findings) {
	for _, m := range s.members {
		for _, f := range m.Findings {
			found = append(found, ofNode(m.Id, f))
		}
	}
	return found
}

const watchCatchUp = "linkctl members shows whether it is catching up"

func laggingNodes(s *snapshot) (found findings) {
	for _, m := range s.members {
		switch lag := time.Duration(m.LagMs) * time.Millisecond; {
		case m.Error != "":
		case m.Behind >= survival.FarBehind:
			found = append(found, ofNode(m.Id, finding.NodeBehind.New(finding.Degraded, m.Id, watchCatchUp, "is %d entries behind", m.Behind)))
		case lag >= survival.MaxLag && s.contactFault(m) == "":
			found = append(found, ofNode(m.Id, finding.NodeBehind.New(finding.Degraded, m.Id, watchCatchUp+"; if not, check its disk and the MTU of the line to it",
				"responds, but is %s behind in storing the Raft log", lag.Truncate(time.Second))))
		}
	}
	return found
}

// divergedStates names two members whose states differ, unless a member reports that itself.
func divergedStates(s *snapshot) findings {
	for _, m := range s.members {
		if slices.ContainsFunc(m.Findings, finding.StatesDiffer.Matches) {
			return nil
		}
	}
	for _, a := range s.members {
		for _, b := range s.members {
			if mismatch := hashMismatch(a, b); mismatch != "" {
				return findings{finding.StatesDiffer.New(finding.Unhealthy, "", "", "state hash mismatch: %s", mismatch)}
			}
		}
	}
	return nil
}

// hashMismatch compares two members. Equal Raft logs give equal hashes after the same entries, so it is
// also a mismatch if a has applied an entry after which only b took a hash.
func hashMismatch(a, b *apipb.Member) string {
	switch {
	case a.Hash == "" || b.Hash == "" || a.Version != b.Version:
	case finding.IsExcluded(a) || finding.IsExcluded(b): // it reports the cause itself
	case a.HashIndex == b.HashIndex && a.Hash != b.Hash:
		return fmt.Sprintf("%s and %s after entry %d", a.Id, b.Id, a.HashIndex)
	case a.HashIndex < b.HashIndex && b.HashIndex <= a.Applied:
		return fmt.Sprintf("%s and %s have no common checkpoint (entries %d and %d)", a.Id, b.Id, a.HashIndex, b.HashIndex)
	}
	return ""
}

// commonSettings must be equal on all nodes.
var commonSettings = []struct {
	name, harm string
	of         func(*apipb.Member) string
}{
	{"timing", "a node with shorter timeouts can depose a healthy leader", (*apipb.Member).GetTiming},
	{"placement", "leader placement depends on which node leads", (*apipb.Member).GetPlacement},
	{"preferred_site", "leadership can move back and forth", (*apipb.Member).GetPreferredSite},
}

func differingSettings(s *snapshot) (found findings) {
	for _, setting := range commonSettings {
		var each []string
		values := make(map[string]bool)
		for _, m := range s.members {
			if m.Timing != "" { // it responded
				each = append(each, fmt.Sprintf("%s has %q", m.Id, setting.of(m)))
				values[setting.of(m)] = true
			}
		}
		if setting.name == "timing" && values["standard"] {
			delete(values, "metro") // they have the same lease
		}
		if len(values) > 1 {
			todo := "set the same " + setting.name + " in every node's file, and restart the changed nodes one at a time"
			found = append(found, finding.SettingsDiffer.New(finding.Degraded, setting.name, todo,
				"%s differs between nodes (%s): %s", setting.name, strings.Join(each, ", "), setting.harm))
		}
	}
	return found
}
