package operator

import (
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// maxNewNames bounds the DNs that one warning lists.
const maxNewNames = 10

// newNames warns of the DNs that the switch now names otherwise. An operator may have chosen the stored
// name, so a sync does not replace it.
func newNames(v *fsm.State, sw string, found driver.Inventory) (warnings []string) {
	var changes []string
	for _, d := range found.Devices {
		stored, _ := v.Device(sw, d.Number)
		_, isDoubtful := found.Doubts[d.Number]
		if stored.GetProvisioned() && !isDoubtful && d.DisplayName != "" && d.DisplayName != stored.DisplayName {
			changes = append(changes, fmt.Sprintf("%s is %.60q instead of %.60q", stored.Id, d.DisplayName, stored.DisplayName))
		}
	}
	if len(changes) == 0 {
		return nil
	}
	if more := len(changes) - maxNewNames; more > 0 {
		changes = append(changes[:maxNewNames], fmt.Sprintf("and %d more", more))
	}
	return []string{"the switch has other names: " + strings.Join(changes, ", ") + "; to adopt one, run linkctl dn set DN display_name=NAME"}
}
