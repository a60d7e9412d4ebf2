package setup

import (
	"strconv"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/setup/probe"
)

func (d *draft) checkTrialFlags() error {
	hasBudget := d.TrialAssociations != 0 || d.TrialMonitors != 0
	switch {
	case d.TestDN != "" && d.protocol != csta:
		return invalid("--test-dn applies only with --csta")
	case hasBudget && (!d.Trial || d.protocol != csta):
		return invalid("--trial-associations and --trial-monitors apply only with --trial and --csta")
	case d.Trial && d.protocol == csta && min(d.TrialAssociations, d.TrialMonitors) < 1:
		return invalid("--trial needs --trial-associations and --trial-monitors: the associations, and the monitors per DN, " +
			"that the live system leaves to the whole cluster; a failover without a gap needs 2 of each")
	}
	return nil
}

func (d *draft) trialSettings() (all []probe.Setting) {
	if d.Trial {
		all = append(all, probe.Setting{Name: "trial", Value: "true"})
	}
	if d.TrialAssociations > 0 {
		all = append(all,
			probe.Setting{Name: "trial_associations", Value: strconv.Itoa(d.TrialAssociations)},
			probe.Setting{Name: "trial_monitors", Value: strconv.Itoa(d.TrialMonitors)})
	}
	return all
}

// printUse states what the cluster will take of each switch.
func (d *draft) printUse(c *config.Config) {
	for i := range c.Switches {
		sw := &c.Switches[i]
		if sw.CSTA() != nil {
			d.printf("\nIn production, switch %s must allow the cluster %s.\n", sw.Name, probe.Needs(sw, len(d.layout.voters())))
		}
		if sw.Trial {
			d.printf("\nSwitch %s is on trial: the cluster controls no call until linkctl trial end %[1]s.\n", sw.Name)
		}
		if budget := probe.Budget(sw); budget > 0 {
			d.printf("Until then, it takes at most %s.\n", probe.Licences(budget, budget))
		}
	}
}
