package auth

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
)

// AllSwitches in a list of switches stands for each that the cluster has, now or later.
const AllSwitches = "*"

// ListsSwitch reports whether a list of switches includes one.
func ListsSwitch(list []string, sw string) bool {
	return slices.Contains(list, sw) || slices.Contains(list, AllSwitches)
}

// SwitchesIn returns the names of the cluster's switches that a list includes, in order.
func SwitchesIn(v *fsm.State, list []string) (names []string) {
	for sw := range v.Switches() {
		if ListsSwitch(list, sw.Name) {
			names = append(names, sw.Name)
		}
	}
	return names
}

// MayUse returns the refusal if the client's block limits it to other switches, or nil.
func (c Client) MayUse(sw string) *fsm.Refusal {
	if own := c.Setup.GetSwitches(); len(own) == 0 || ListsSwitch(own, sw) {
		return nil
	}
	return &fsm.Refusal{Category: "operation", Value: "securityViolation", Text: fmt.Sprintf("%s may not use switch %s: add it to the switches of its client block", c.Name, sw)}
}
