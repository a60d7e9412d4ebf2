package promise

import (
	"slices"
	"time"
)

// Allowance is what one exception allows in one episode.
type Allowance struct {
	Exception string
	Check     Check
	// Slack is added to the check's bound. If it is zero, the check is waived.
	Slack time.Duration
	// From and To limit the allowance to a period. A zero time is no limit.
	From, To time.Time
	// Subjects limits it to some devices or nodes. Nil is no limit.
	Subjects []string
}

// Deviation is a difference from a strict check.
type Deviation struct {
	Check   Check
	Subject string        // the device or node; empty if the check has none
	At      time.Time     // zero if the check has no time
	Lasts   time.Duration // from At; an allowance must reach a part of that time
	By      time.Duration // beyond the check's bound; zero if it has none
}

func (a Allowance) reaches(d Deviation) bool {
	switch {
	case a.Check != d.Check:
		return false
	case a.Subjects != nil && d.Subject != "" && !slices.Contains(a.Subjects, d.Subject):
		return false
	case d.At.IsZero():
		return true
	}
	return !d.At.Add(d.Lasts).Before(a.From) && (a.To.IsZero() || !d.At.After(a.To))
}

// Needs is a set of exceptions without which a check would have failed.
type Needs map[string]bool

// Terms are the allowances of an episode. Nil Terms are strict. They are not safe for concurrent use.
type Terms struct {
	allowances []Allowance
	needs      Needs
}

// NewTerms returns Terms that add each exception to needs when they first rely on it.
func NewTerms(needs Needs, allowances ...Allowance) *Terms { return &Terms{allowances, needs} }

// Excuses reports whether a deviation is allowed. The slack of several exceptions adds up.
func (t *Terms) Excuses(d Deviation) bool {
	if t == nil {
		return false
	}
	var slack time.Duration
	var used []Allowance
	for _, a := range t.allowances {
		if !a.reaches(d) {
			continue
		}
		if a.Slack == 0 {
			t.rely(a)
			return true
		}
		slack += a.Slack
		used = append(used, a)
		if d.By > 0 && slack >= d.By {
			t.rely(used...)
			return true
		}
	}
	return false
}

// Waives is Excuses for a check without subject, time or bound.
func (t *Terms) Waives(c Check) bool { return t.Excuses(Deviation{Check: c}) }

// AllowsReport reports whether a client may receive a report of a loss.
func (t *Terms) AllowsReport() bool { return t.Waives(NoLoss) }

// Slack returns by how much a check's bound is extended. Only a judge under Decide may call it, because it
// relies on all of that check's exceptions.
func (t *Terms) Slack(c Check) time.Duration {
	t.rely(t.of(c)...)
	return t.PeekSlack(c)
}

// PeekSlack is Slack without relying on any exception.
func (t *Terms) PeekSlack(c Check) (sum time.Duration) {
	for _, a := range t.of(c) {
		sum += a.Slack
	}
	return sum
}

// WaivedFrom returns the time from which a check is waived. Only a judge under Decide may call it.
func (t *Terms) WaivedFrom(c Check) (from time.Time, waived bool) {
	all := t.of(c)
	if len(all) == 0 {
		return from, false
	}
	t.rely(all...)
	return slices.MinFunc(all, func(a, b Allowance) int { return a.From.Compare(b.From) }).From, true
}

// Relaxes reports whether a check has an exception, without relying on it.
func (t *Terms) Relaxes(c Check) bool { return len(t.of(c)) > 0 }

func (t *Terms) of(c Check) []Allowance {
	if t == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(t.allowances), func(a Allowance) bool { return a.Check != c })
}

func (t *Terms) rely(allowances ...Allowance) {
	for _, a := range allowances {
		t.needs[a.Exception] = true
	}
}

// Decide runs a judge that searches for a reading of the events, and so tries deviations that did not happen.
// The judge must have no side effects. It runs strictly first, and then under the terms. If only that passes,
// it runs without each exception in turn, to find those that are needed.
func Decide[V any](t *Terms, judge func(*Terms) (verdict V, passed bool)) V {
	verdict, passed := judge(nil)
	if passed || t == nil {
		return verdict
	}
	tried := NewTerms(Needs{}, t.allowances...)
	verdict, passed = judge(tried)
	if !passed {
		return verdict
	}
	needed := slices.DeleteFunc(slices.Clone(t.allowances), func(a Allowance) bool { return !tried.needs[a.Exception] })
	for i := len(needed) - 1; i >= 0 && len(needed) > 1; i-- {
		others := slices.Delete(slices.Clone(needed), i, i+1)
		if _, passed := judge(NewTerms(Needs{}, others...)); passed {
			needed = others
		}
	}
	t.rely(needed...)
	return verdict
}
