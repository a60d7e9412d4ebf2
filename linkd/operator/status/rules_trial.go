package status

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// switchesOnTrial notes each trial, and what its switch has refused.
func switchesOnTrial(s *snapshot) (found findings) {
	for sw := range s.state.Switches() {
		t := sw.Trial
		if t == nil {
			continue
		}
		use := ""
		if t.Stated > 0 {
			opened := slices.DeleteFunc(s.linksOf(sw.Name), func(l *apipb.LinkInfo) bool { return !IsOpen(l) })
			use = fmt.Sprintf(", and the cluster holds %d of %d associations", max(len(t.Held), len(opened)), t.Budget)
		}
		found = append(found, finding.SwitchOnTrial.New(finding.OK, sw.Name, "linkctl trial shows the evidence; linkctl trial end "+sw.Name+" ends it",
			"switch %s is on trial: call control and routing are rejected%s%s", sw.Name, use, s.switchesNotOnTrial()))
		if limits := trialLimits(t); len(limits) > 0 {
			found = append(found, finding.TrialLimited.New(finding.Degraded, sw.Name, "check that the live system has its monitors, and the switch's limits; then run linkctl trial retry "+sw.Name,
				"switch %s has less room than its trial states: %s", sw.Name, strings.Join(limits, "; ")))
		}
	}
	return found
}

func trialLimits(t *fsmpb.Trial) (limits []string) {
	if t.Budget < t.Stated {
		limits = append(limits, fmt.Sprintf("it refused %s, so the budget fell from %d to %d", t.Refusal, t.Stated, t.Budget))
	}
	switch n := len(t.Barred); {
	case t.AllBarred:
		limits = append(limits, "it ended or refused so many monitors that no DN gets a new one")
	case n > 1:
		limits = append(limits, fmt.Sprintf("it ended or refused the monitors of DN %s and %d more, which get no new one", t.Barred[0], n-1))
	case n == 1:
		limits = append(limits, fmt.Sprintf("it ended or refused the monitor of DN %s, which gets no new one", t.Barred[0]))
	}
	return limits
}

// switchesNotOnTrial continues a trial's note, so that it is not taken for the whole cluster's.
func (s *snapshot) switchesNotOnTrial() string {
	var names []string
	for sw := range s.state.Switches() {
		if sw.Trial == nil {
			names = append(names, sw.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "; not on trial: " + EnumerateFew(names)
}
