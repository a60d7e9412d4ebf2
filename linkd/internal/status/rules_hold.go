package status

import (
	"fmt"

	"github.com/holdline/holdline/linkd/internal/cluster/hold"
	"github.com/holdline/holdline/linkd/internal/finding"
)

// heldUpgrade notes a hold of the feature level, and the upgraded voters that lack it.
func heldUpgrade(s *snapshot) (found findings) {
	level := s.state.Level()
	var holding, lacking, late []string
	for n := range s.state.CoreNodes() {
		switch {
		case n.Level > level:
			lacking = append(lacking, n.Id)
		case !hold.Holds(n):
		case n.Level == level:
			holding = append(holding, n.Id)
		default:
			late = append(late, n.Id)
		}
	}
	if len(late) > 0 {
		found = append(found, finding.SettingIgnored.New(finding.OK, hold.Variable, "remove it, or it will hold the next upgrade",
			"%s on %s has no effect: the cluster is already at feature level %d", hold.Variable, enumerate(late), level))
	}
	if len(holding) == 0 {
		return found
	}
	found = append(found, finding.UpgradeHeld.New(finding.OK, "", "to finish it, remove "+hold.Variable+" on each voter, and restart them in turn (docs/guides/upgrade.md)",
		"the upgrade is held at feature level %d by %s: version 0.%[1]d can be reinstalled", level, enumerate(holding)))
	for _, id := range lacking {
		found = append(found, ofNode(id, finding.HoldMissing.New(finding.OK, id, fmt.Sprintf("unless you are finishing the upgrade, restart it with %s=%d", hold.Variable, level),
			"has no hold: the upgrade becomes final if the voters that hold it are removed")))
	}
	return found
}
