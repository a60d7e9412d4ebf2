package status

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/node/levelhold"
	"github.com/holdline/holdline/linkd/internal/finding"
)

// blockedUpgrade names each member that keeps the cluster below fsm.OldestLevel. An outdated leader still serves.
func blockedUpgrade(s *snapshot) (found findings) {
	health, effect := finding.Unhealthy, "the cluster serves no links or clients"
	if slices.Contains(s.outdated, s.leader) {
		health, effect = finding.Degraded, "the upgraded nodes serve no links or clients"
	}
	for _, id := range s.outdated {
		n, _ := s.state.Node(id)
		found = append(found, ofNode(id, finding.UpgradeBlocked.New(health, id, s.upgradeRemedy(id),
			"offers feature level %d, and this version needs %d: %s", n.GetLevel(), fsm.OldestLevel, effect)))
	}
	return found
}

// upgradeRemedy is the advice for an outdated member.
func (s *snapshot) upgradeRemedy(id string) string {
	record, _ := s.state.Node(id)
	remove := "; if it is permanently gone, run linkctl members remove " + id
	switch {
	case s.hasSplitBrain(): // Removing a recovered member would let both clusters serve.
		return "end the split brain first, and remove no member until then (docs/guides/backup-restore.md)"
	case s.node(id).GetError() == ErrStranded.Error():
		return "upgrade and start linkd on " + id + ", and run linkd rejoin on its host, because it has not rejoined since the recovery" + remove
	case levelhold.Supported(record) >= fsm.OldestLevel: // Only its hold blocks, and an upgrade would leave one node fewer that serves.
		return fmt.Sprintf("remove %s on %s (usually in /etc/default/holdline), and restart it with version 0.%d, one node at a time",
			levelhold.Variable, id, levelhold.Supported(record)) + remove
	}
	return "upgrade and start linkd on " + id + remove
}

// hasSplitBrain reports whether the leader has found another cluster.
func (s *snapshot) hasSplitBrain() bool {
	return slices.ContainsFunc(s.member(s.leader).GetFindings(), finding.TwoClusters.Matches)
}

// heldUpgrade notes a hold of the feature level, and the upgraded voters that lack it.
func heldUpgrade(s *snapshot) (found findings) {
	level := s.state.Level()
	var holding, lacking, late []string
	for n := range s.state.CoreNodes() {
		switch {
		case n.Level > level:
			lacking = append(lacking, n.Id)
		case !levelhold.Holds(n):
		case n.Level == level:
			holding = append(holding, n.Id)
		default:
			late = append(late, n.Id)
		}
	}
	if len(late) > 0 {
		found = append(found, finding.SettingIgnored.New(finding.OK, levelhold.Variable, "remove it, or it will hold the next upgrade",
			"%s on %s has no effect: the cluster is already at feature level %d", levelhold.Variable, enumerate(late), level))
	}
	if len(holding) == 0 {
		return found
	}
	found = append(found, finding.UpgradeHeld.New(finding.OK, "", "to finish it, remove "+levelhold.Variable+" on each voter, and restart them in turn (docs/guides/upgrade.md)",
		"the upgrade is held at feature level %d by %s: version 0.%[1]d can be reinstalled", level, enumerate(holding)))
	for _, id := range lacking {
		found = append(found, ofNode(id, finding.HoldMissing.New(finding.OK, id, fmt.Sprintf("unless you are finishing the upgrade, restart it with %s=%d", levelhold.Variable, level),
			"has no hold: the upgrade becomes final if the voters that hold it are removed")))
	}
	return found
}
