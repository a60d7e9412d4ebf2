package config

import "cmp"

// checkTrial checks the budget of a CSTA switch's trial.
func (d *decoder) checkTrial(s *Switch) {
	at := d.at[&s.Trial]
	switch {
	case !s.Trial && s.TrialAssociations+s.TrialMonitors > 0: // a warning could let a site believe that it is protected
		d.errorf(cmp.Or(d.at[&s.TrialAssociations], d.at[&s.TrialMonitors]),
			"switch %q has trial_associations or trial_monitors, but is not on trial: add trial = true, or remove them", s.Name)
	case !s.Trial || s.Protocol != "csta":
	case s.TrialAssociations == 0 || s.TrialMonitors == 0:
		d.errorf(at, "a trial of switch %q needs trial_associations and trial_monitors: the associations, and the monitors per DN, "+
			"that the live system leaves to the whole cluster", s.Name)
	case s.Island != "":
		d.errorf(at, "switch %q has both trial and island: a partitioned node cannot keep to the trial's budget; add island after the trial", s.Name)
	}
}
