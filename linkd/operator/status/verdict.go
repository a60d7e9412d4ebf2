package status

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/tokensecret"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Observer is the node that has gathered the reports.
type Observer struct {
	ID            string
	Edge          bool
	Uptime        time.Duration
	PreferredSite string
	Secrets       tokensecret.Secrets
	// Formed is true if the cluster exists, even if the node has not loaded its state.
	Formed bool
	// DataRejected is true if a leader has rejected the node's data.
	DataRejected bool
	// Findings are the node's own. They are needed only while it has no state, or DataRejected is true.
	Findings []*apipb.Finding
	// Stalemate is nil unless too many voters have outdated data ever to elect a leader.
	Stalemate *apipb.Finding
}

// Judge adds the verdict, and every field that follows from it, to the gathered reports. nowMS is log time.
func Judge(r *apipb.StatusResponse, v *fsm.State, nowMS int64, o Observer) {
	addCover(r)
	observed := r.Clients
	r.Clients = clientsOf(v, r)
	s := newSnapshot(r, v, nowMS)
	s.observer, s.observed = o, observed
	if v.ClusterID() != "" && v.Island() == nil && len(s.outdated) == 0 {
		s.layout = survival.Observed(v, r)
	}

	found, withoutState := s.startupFindings(r.Applied)
	if !withoutState {
		found = s.applyRules(found)
		r.AwaitedClients = s.awaitedClients()
	}
	r.Verdict = new(apipb.Verdict)
	r.Findings, r.Verdict.Pending = s.splitPending(found)
	s.group(r.Verdict, r.Findings)
	s.tally(r.Findings, withoutState).conclude(r)

	if r.Health == leaderless {
		r.Verdict.Cause = s.leaderlessSentence(found)
	}
	s.judgeClients(r)
	s.judgeProtection(r, found)
	s.judgeGaps(r)
	s.judgeRestart(r)
}

// applyRules adds the findings of all rules, and puts the worst first.
func (s *snapshot) applyRules(found findings) findings {
	applicable := rules
	if len(s.outdated) > 0 {
		applicable = blockedUpgradeRules
	}
	for _, check := range applicable {
		found = append(found, check(s)...)
	}
	slices.SortStableFunc(found, func(a, b *apipb.Finding) int { return finding.Severity(b.Health) - finding.Severity(a.Health) })
	s.attributeToLostSites(found)
	s.qualifyRefusals(found)
	return found
}

// splitPending sets aside the findings in their grace period. The leader times it, and ends it with the alarm.
func (s *snapshot) splitPending(found findings) (shown, pending findings) {
	for _, f := range found {
		if hasGrace(f) && !s.hasAlarm(finding.KindOf(f), f.Object) {
			pending = append(pending, f)
		} else {
			shown = append(shown, f)
		}
	}
	return shown, pending
}

// hasGrace is false for clients that were lost with their node, because they cannot return soon.
func hasGrace(f *apipb.Finding) bool {
	if finding.ClientsUnserved.Matches(f) {
		return isDeparture(f.Text)
	}
	return finding.KindOf(f).Grace > 0
}
