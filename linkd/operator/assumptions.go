package operator

// assumptions notes each assumption of the guarantees that a switch breaks, once per switch.
func (j *judgement) assumptions() {
	said := make(map[[2]string]bool)
	for _, l := range j.Links {
		for _, b := range l.BrokenAssumptions {
			if key := [2]string{l.Switch, b.Name}; !said[key] {
				said[key] = true
				j.say("", AssumptionBroken.Finding(OK, l.Switch, b.Todo, "switch %s %s", l.Switch, b.Text))
			}
		}
	}
}
