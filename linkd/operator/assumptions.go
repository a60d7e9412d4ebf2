package operator

import "github.com/holdline/holdline/linkd/links/driver"

// adviceKinds are the findings for the settings that a driver finds missing.
var adviceKinds = map[string]Kind{driver.AliasMissing: AliasMissing, driver.PublicNumbersMissing: PublicNumbersMissing, driver.ModuleMissing: ModuleMissing}

// assumptions notes each assumption of the guarantees that a switch breaks, and each advice of its
// driver, once per switch.
func (j *judgement) assumptions() {
	said := make(map[[2]string]bool)
	for _, l := range j.Links {
		for _, b := range l.BrokenAssumptions {
			kind, key := AssumptionBroken, [2]string{l.Switch, b.Name}
			if advice, ok := adviceKinds[b.Name]; ok {
				kind, key[1] = advice, b.Text
			}
			if !said[key] {
				said[key] = true
				j.say("", kind.Finding(OK, l.Switch, b.Todo, "switch %s %s", l.Switch, b.Text))
			}
		}
	}
}
