package xsisubs

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/xsi"
)

// The server refuses a subscription if the user lacks the package's service, and also at its limit on
// subscriptions (§4.2.3.1). The specification gives no error code for either. So status notes each
// refused package with the server's own words, and the audit tries it again.

const (
	// RetriesPerAudit is how many refusals one audit may cause.
	RetriesPerAudit = 8
	// namedDevices is how many devices a finding names.
	namedDevices = 3
)

// Subject is one event package of one device.
type Subject struct {
	Device  string
	Package xsi.Package
}

// refusal is the last refusal of a subscription.
type refusal struct {
	at     time.Time
	reason string
}

// refusals is safe for concurrent use.
type refusals struct {
	mu   sync.Mutex
	last map[Subject]refusal
}

func (r *refusals) all() map[Subject]refusal {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.last)
}

// NoteResult takes the result of a subscription to a package.
func (t *Table) NoteResult(s Subject, result error) {
	r := &t.refusals
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case result == nil:
		delete(r.last, s)
	case xsp.Refused(result):
		r.last[s] = refusal{time.Now(), xsp.Reason(result)}
	}
}

// standingRefusals returns the refusals of subscriptions that are still needed, and forgets the others.
func (t *Table) standingRefusals() map[Subject]refusal {
	standing := t.refusals.all()
	for s := range standing {
		if !t.isNeeded(s) {
			t.NoteResult(s, nil)
			delete(standing, s)
		}
	}
	return standing
}

// isNeeded stays true for a DN's calls, although their refusal has ended its clients' monitors.
func (t *Table) isNeeded(s Subject) bool {
	if s.Package == t.users.Packages(s.Device)[0] {
		return t.users.DN(s.Device) != "" && !t.HasMonitor(s.Device)
	}
	return t.source.NeedsPackages(s.Device)
}

// Refused lists the refused subscriptions that are still needed, beginning with the oldest refusal.
func (t *Table) Refused() []Subject {
	standing := t.standingRefusals()
	return slices.SortedFunc(maps.Keys(standing), func(a, b Subject) int { return standing[a].at.Compare(standing[b].at) })
}

// Advice lists the refusals for status. Packages that were refused for the same devices share a finding.
func (t *Table) Advice() (all []driver.Advice) {
	standing := t.standingRefusals()
	devices := make(map[xsi.Package][]string)
	for x := range standing {
		devices[x.Package] = append(devices[x.Package], x.Device)
	}
	packages := make(map[string][]string) // by the rest of the text
	for _, p := range slices.Sorted(maps.Keys(devices)) {
		slices.Sort(devices[p])
		rest := fmt.Sprintf("%s (%s)", someOf(devices[p]), standing[Subject{devices[p][0], p}].reason)
		packages[rest] = append(packages[rest], string(p))
	}
	for _, rest := range slices.Sorted(maps.Keys(packages)) {
		all = append(all, driver.Advice{
			Name:   finding.SubscriptionRefused.Name,
			Text:   "refuses subscriptions to " + strings.Join(packages[rest], ", ") + ", and sends no such events, for " + rest,
			Remedy: "if those users have the service, have the server's limit on subscriptions raised, or shorten the packages setting",
		})
	}
	return all
}

// someOf names the first devices of a list.
func someOf(devices []string) string {
	if len(devices) <= namedDevices {
		return strings.Join(devices, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(devices[:namedDevices], ", "), len(devices)-namedDevices)
}
