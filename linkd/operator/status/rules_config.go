package status

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/finding"
)

// expiringTokens reports the tokens in the last tenth of their life, but at most 30 days before they expire.
func expiringTokens(s *snapshot) (found findings) {
	const longestNotice = 30 * 24 * time.Hour
	now := s.wallMS()
	for t := range s.state.Tokens() {
		if !fsm.Counts(t, now) || s.observer.Secrets.Rotated(t) {
			continue
		}
		life := t.EndsMs - max(t.MadeMs, t.RenewedMs)
		if t.EndsMs-now < min(life/10, longestNotice.Milliseconds()) {
			found = append(found, finding.TokenEnds.New(finding.Degraded, t.Name, Renewal(t), "token %s expires on %s", t.Name, time.UnixMilli(t.EndsMs).UTC().Format(time.DateOnly)))
		}
	}
	return found
}

func unfinishedChange(s *snapshot) findings {
	plan, ok := s.state.Plan()
	if !ok || plan.Steps == 0 {
		return nil
	}
	left := len(slices.Collect(s.state.Steps()))
	return findings{finding.ChangeGoesOn.New(finding.OK, "", "linkctl apply --dry-run shows the remaining changes",
		"a configuration change is in progress: %d of %d steps remain", left, plan.Steps)}
}

// unknownPreferredSite reports a preferred_site without a node, once every member has registered its site.
func unknownPreferredSite(s *snapshot) findings {
	if s.observer.PreferredSite == "" {
		return nil
	}
	for _, m := range s.members {
		if _, known := s.state.Node(m.Id); !known || s.state.SiteOfNode(m.Id) == s.observer.PreferredSite {
			return nil
		}
	}
	return findings{finding.SiteUnknown.New(finding.OK, s.observer.PreferredSite, "correct preferred_site in the cluster block; linkctl sites lists the sites",
		"preferred_site is %s, but no node is at that site", s.observer.PreferredSite)}
}

func raiseLimit(name string) string {
	return "raise " + name + " in the limits block: linkctl export FILE, edit it, then linkctl apply FILE"
}

// Renewal is the remedy for a token that expires.
func Renewal(t *fsm.Token) string {
	return fmt.Sprintf("linkctl token renew %s, or revoke it if it is no longer needed", t.Name)
}
