package status

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// group sorts findings into a verdict's lists.
func (s *snapshot) group(v *apipb.Verdict, found findings) {
	var problems findings
	for _, f := range found {
		if finding.KindOf(f).Trial {
			v.Trials = append(v.Trials, f)
		}
		switch {
		case !finding.IsProblem(f):
			v.Notes = append(v.Notes, f)
		case !repeatsRefusal(f, problems):
			problems = append(problems, f)
		}
	}
	effects := make(map[*apipb.Finding]findings) // by their cause
	var causes findings
	for _, f := range problems {
		if cause := s.causeOf(f, problems); cause != nil {
			effects[cause] = append(effects[cause], f)
		} else {
			causes = append(causes, f)
		}
	}
	for _, f := range causes {
		if finding.SiteCutOff.Matches(f) {
			effects[f] = consequences(found, f.Object)
		}
		v.Problems = append(v.Problems, &apipb.Problem{Finding: f, Consequences: effects[f]})
	}
}

// repeatsRefusal reports whether another node has already reported the same unknown client.
func repeatsRefusal(f *apipb.Finding, earlier findings) bool {
	isSame := func(other *apipb.Finding) bool { return other.Name == f.Name && other.Object == f.Object }
	return finding.ClientRefused.Matches(f) && slices.ContainsFunc(earlier, isSame)
}

// causeOf returns the problem below which another is listed, or nil. A cause has no cause itself.
func (s *snapshot) causeOf(f *apipb.Finding, problems findings) *apipb.Finding {
	if cause := leaderlessCause(problems); cause != nil && s.leader == "" {
		if f != cause && slices.Contains(leaderlessEffects, finding.KindOf(f)) {
			return cause
		}
		return nil
	}
	for _, cause := range problems {
		switch {
		case s.followsFromDeparture(f, cause), followsFromExclusion(f, cause):
			return cause
		case finding.SiteCutOff.Matches(cause) && slices.Contains(consequences(problems, cause.Object), f):
			return cause
		}
	}
	return s.silenceBehind(f, problems)
}

// silenceBehind returns the silence of a whole switch of which another problem is a consequence, or nil.
func (s *snapshot) silenceBehind(f *apipb.Finding, problems findings) *apipb.Finding {
	for _, sw := range s.switches {
		i := slices.IndexFunc(problems, func(x *apipb.Finding) bool { return s.standsForSilence(x, sw) })
		if i >= 0 && problems[i] != f && s.followsFromSilence(f, sw.Name) {
			return problems[i]
		}
	}
	return nil
}

// standsForSilence selects the outage that a switch's silence has become, and before that the leader's silent links.
func (s *snapshot) standsForSilence(f *apipb.Finding, sw *apipb.SwitchStatus) bool {
	if finding.SwitchOutOfService.Matches(f) {
		return f.Object == sw.Name && f.LostSite == "" && strings.Contains(sw.Reason, driver.ErrSilent.Error())
	}
	isLeaders := finding.LinkSilent.Matches(f) && f.Node == s.leader && f.LostSite == ""
	return isLeaders && s.hasLink(sw.Name, f.Object) && s.silenceOf(sw.Name) > 0
}

func (s *snapshot) followsFromSilence(f *apipb.Finding, sw string) bool {
	switch finding.KindOf(f) {
	case finding.LinkSilent, finding.LinkLost:
		return s.hasLink(sw, f.Object)
	case finding.SwitchImpaired, finding.NoSpareLink, finding.EventsLost:
		return f.Object == sw
	}
	return finding.ProtectionLost.Matches(f)
}

func (s *snapshot) hasLink(sw, link string) bool {
	return slices.ContainsFunc(s.linksOf(sw), func(l *apipb.LinkInfo) bool { return l.Name == link })
}

// leaderlessEffects are the kinds that a lost quorum or a partition causes, or that are outdated without a leader.
var leaderlessEffects = []finding.Kind{
	finding.NoMajority, finding.NoLeader, finding.NodeUnreachable, finding.EdgeUnreachable, finding.SiteCutOff,
	finding.NodeNotReady, finding.NodeBehind, finding.Overloaded,
	finding.SwitchOutOfService, finding.SwitchImpaired, finding.DevicesUnheard, finding.EventsLost,
	finding.LinkLost, finding.LinkSilent, finding.ServerLost,
}

// followsFromDeparture also covers a refusal, which the departure's remedy names. A lost site comes first.
func (s *snapshot) followsFromDeparture(f, cause *apipb.Finding) bool {
	if !finding.ClientsUnserved.Matches(cause) || !isDeparture(cause.Text) || f.LostSite != "" {
		return false
	}
	return finding.ClientRefused.Matches(f) || finding.ClientAbsent.Matches(f) && s.mayUse(f.Object, cause.Object)
}

// followsFromExclusion leaves the findings of a lost site below that site.
func followsFromExclusion(f, cause *apipb.Finding) bool {
	if !finding.NodeOutside.Matches(cause) || !finding.NodeNotReady.Matches(f) {
		return false
	}
	return f.Node == cause.Node && f.LostSite == "" && cause.LostSite == ""
}

// consequences returns the findings that are listed below a lost site, without their own remedies. It
// returns none if only one part has failed, because the rest of the site may be well.
func consequences(found findings, site string) (all findings) {
	if site == "" {
		return nil
	}
	failedParts := 0
	for _, f := range found {
		if f.LostSite != site {
			continue
		}
		all = append(all, f)
		if finding.ScopeOf(f) != finding.Promises {
			failedParts++
		}
	}
	if failedParts < 2 {
		return nil
	}
	return all
}
