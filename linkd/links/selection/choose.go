package selection

import (
	"cmp"
	"slices"
	"time"
)

// Availability says whether a link could become the active one.
type Availability int

const (
	// Unavailable means that the link has failed, or is not being opened.
	Unavailable Availability = iota
	// Pending means that its first attempt is under way, or that the switch has yet to report its status.
	Pending
	// Operational means that the switch reports that it works.
	Operational
)

// Link is an enabled link on this node. Lists of links are in descending priority.
type Link struct {
	Name         string
	Priority     int32
	Availability Availability
	// Since is when the link became Operational.
	Since time.Time
	// Eventless is true if it has sent no events while another link has. It is the last resort.
	Eventless bool
}

// Candidate is a link while there is no active one.
type Candidate struct {
	Link
	// Continues is true if its claim would leave no gap.
	Continues bool
	// Covered counts the devices that its claim would leave without a gap, if Continues is false.
	Covered int
	// Unresponsive is true while the response to a probe is late. The link may be dead, or only slow.
	Unresponsive bool
}

// Choose returns the name of the next active link, or "" if the leader must wait. target is the link to
// which a changeover is under way, if any. After the connect timeout, pending links are not awaited.
func Choose(candidates []Candidate, target string, timedOut bool) string {
	candidates = avoidEventless(candidates, target, timedOut)
	working := slices.DeleteFunc(slices.Clone(candidates), func(c Candidate) bool { return c.Availability != Operational })
	if len(working) == 0 {
		return ""
	}
	// An unresponsive link is passed over only where that costs no event.
	if slices.ContainsFunc(working, func(c Candidate) bool { return c.Continues && !c.Unresponsive }) {
		working = slices.DeleteFunc(working, func(c Candidate) bool { return c.Unresponsive && c.Name != target })
	}
	best := working[0]
	for _, c := range working {
		if c.Name == target {
			return target
		}
		if c.Priority == best.Priority && c.Since.Before(best.Since) {
			best = c
		}
	}
	lossless := slices.IndexFunc(working, func(c Candidate) bool { return c.Continues })
	betterPending := slices.ContainsFunc(candidates, func(c Candidate) bool { return c.Availability == Pending && c.Priority > best.Priority })
	widest := slices.MaxFunc(working, func(a, b Candidate) int { return cmp.Compare(a.Covered, b.Covered) })
	switch {
	case best.Continues:
		return best.Name
	case lossless >= 0: // a failback can follow without loss
		return working[lossless].Name
	case widest.Covered > 0 && !widest.Unresponsive:
		return widest.Name
	case betterPending && !timedOut:
		return ""
	}
	return best.Name
}

// avoidEventless drops the eventless links, if any other works or is still awaited.
func avoidEventless(all []Candidate, target string, timedOut bool) []Candidate {
	others := slices.DeleteFunc(slices.Clone(all), func(c Candidate) bool { return c.Eventless && c.Name != target })
	usable := func(c Candidate) bool { return c.Availability == Operational || c.Availability == Pending && !timedOut }
	if slices.ContainsFunc(others, usable) {
		return others
	}
	return all
}
