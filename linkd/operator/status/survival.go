package status

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// judgeProtection decides whether the next failure would lose events. found includes the pending findings.
func (s *snapshot) judgeProtection(r *apipb.StatusResponse, found findings) {
	if s.layout == nil {
		return
	}
	r.Survival = survivalOf(s.layout)
	r.Survival.Text = cmp.Or(s.outageSentence(found), fullDiskSentence(found), r.Survival.Text)
	unread := slices.ContainsFunc(s.layout.Switches, func(sw survival.Switch) bool { return sw.Active.Node == "" })
	r.Verdict.Protected = s.leader != "" && !unread && !slices.ContainsFunc(found, finding.ProtectionLost.Matches)
}

// lostProtection reports a loss that the configuration would survive, and the cluster now would not.
func lostProtection(s *snapshot) findings {
	if s.layout == nil || s.leader == "" {
		return nil
	}
	o, short := s.layout.Shortfall()
	if !short {
		return nil
	}
	return findings{finding.ProtectionLost.New(finding.Degraded, "", s.layout.Remedy(o),
		"the cluster has less protection than configured: the loss of %s %s would %s", o.Kind, o.Name, o.Effect())}
}

// survivalOf says what the cluster would survive.
func survivalOf(layout *survival.Layout) *apipb.Survival {
	outcomes := layout.Assess()
	s := &apipb.Survival{Text: layout.Sentence(outcomes)}
	for _, o := range outcomes {
		loss := &apipb.Loss{
			Kind: string(o.Kind), Name: o.Name, Survived: o.Survived(), Quorum: o.Quorum,
			Devices: uint64(o.Devices()), Effect: o.Effect(), Remedy: layout.Remedy(o),
			Clients: o.StrandedNames(), WithoutLogin: o.WithoutLogin, Edges: o.CutOffEdges,
		}
		for _, gap := range o.Gaps {
			loss.Switches = append(loss.Switches, gap.Switch)
		}
		s.Losses = append(s.Losses, loss)
	}
	s.Survives = !slices.ContainsFunc(s.Losses, func(l *apipb.Loss) bool { return !l.Survived })
	return s
}
