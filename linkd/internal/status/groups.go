package status

import (
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// group sorts findings into a verdict's lists.
func group(v *apipb.Verdict, found findings) {
	for _, f := range found {
		if finding.KindOf(f).Trial {
			v.Trials = append(v.Trials, f)
		}
		switch {
		case !finding.IsProblem(f):
			v.Notes = append(v.Notes, f)
		case finding.SiteCutOff.Matches(f):
			v.Problems = append(v.Problems, &apipb.Problem{Finding: f, Consequences: consequences(found, f.Object)})
		case consequences(found, f.LostSite) == nil:
			v.Problems = append(v.Problems, &apipb.Problem{Finding: f})
		}
	}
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
