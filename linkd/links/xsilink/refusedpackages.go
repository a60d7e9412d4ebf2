package xsilink

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// The server refuses a subscription if the user lacks the package's service, and also at its limit on
// subscriptions (§4.2.3.1). The specification gives no error code for either. So status notes each
// refused package with the server's own words, and the audit tries it again.

const (
	// retriesPerAudit is how many refusals one audit may cause.
	retriesPerAudit = 8
	// namedDevices is how many devices a finding names.
	namedDevices = 3
)

// packageRefusal is the last refusal of a device's subscription to a package.
type packageRefusal struct {
	at     time.Time
	reason string
}

// refusedPackages has at most one entry for each device and package. It is safe for concurrent use.
type refusedPackages struct {
	mu   sync.Mutex
	last map[extra]packageRefusal
}

// note records the result of a subscription.
func (r *refusedPackages) note(x extra, result error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case result == nil:
		delete(r.last, x)
	case refused(result):
		r.last[x] = packageRefusal{time.Now(), reasonOf(result)}
	}
}

// reasonOf returns a refusal without its path.
func reasonOf(refusal error) string {
	status, _ := errors.AsType[*xsi.StatusError](refusal)
	text := http.StatusText(status.Status)
	if status.Info != nil {
		text = status.Info.SummaryEnglish
	}
	return fmt.Sprintf("%d %.120q", status.Status, text)
}

func (r *refusedPackages) all() map[extra]packageRefusal {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.last)
}

// standingRefusals returns the refusals of subscriptions that are still needed.
func (s *subscriptions) standingRefusals() map[extra]packageRefusal {
	standing := s.refusals.all()
	for x := range standing {
		if !s.isNeeded(x) {
			s.refusals.note(x, nil)
			delete(standing, x)
		}
	}
	return standing
}

// isNeeded stays true for a DN's calls, although their refusal has ended its clients' monitors.
func (s *subscriptions) isNeeded(x extra) bool {
	if x.event == s.packages(x.device)[0] {
		return s.dn(x.device) != "" && !s.Watches(x.device)
	}
	if s.readsOwnSet { // its subscriptions only appear combined, and are refused before the device is monitored
		return s.o.State.Wanted(x.device)
	}
	return s.Watches(x.device) && !s.isCombined(x.device)
}

// retryRefused subscribes to refused extra packages again, beginning with the oldest refusal. Each
// success is followed by the next attempt, so a raised limit is used up within one audit.
func (s *subscriptions) retryRefused() {
	standing := s.standingRefusals()
	oldestFirst := slices.SortedFunc(maps.Keys(standing), func(a, b extra) int { return standing[a].at.Compare(standing[b].at) })
	due := make(chan extra, len(standing))
	for _, x := range oldestFirst {
		if id, tried := s.extraID(x); tried && id == "" {
			due <- x
		}
	}
	close(due)
	for range retriesPerAudit {
		s.retryNext(due)
	}
}

func (s *subscriptions) retryNext(due <-chan extra) {
	x, ok := <-due
	if !ok {
		return
	}
	s.afterBackOff(driver.Idle, forSubscribing, func(ctx context.Context) {
		if id, tried := s.extraID(x); !tried || id != "" {
			return
		}
		s.setLapsed(x, true) // its events have been missed
		s.dropExtra(x)
		s.subscribeExtra(ctx, x)
		if id, _ := s.extraID(x); id != "" {
			s.retryNext(due)
		}
	}, nil)
}

// Advice implements driver.Adviser. Packages that were refused for the same devices share a finding.
func (c *Conn) Advice() (all []driver.Advice) {
	standing := c.subs.standingRefusals()
	devices := make(map[xsi.Package][]string)
	for x := range standing {
		devices[x.event] = append(devices[x.event], x.device)
	}
	packages := make(map[string][]string) // by the rest of the text
	for _, p := range slices.Sorted(maps.Keys(devices)) {
		slices.Sort(devices[p])
		rest := fmt.Sprintf("%s (%s)", someOf(devices[p]), standing[extra{devices[p][0], p}].reason)
		packages[rest] = append(packages[rest], string(p))
	}
	for _, rest := range slices.Sorted(maps.Keys(packages)) {
		all = append(all, driver.Advice{
			Name:   finding.SubscriptionRefused.Name,
			Text:   "refuses subscriptions to " + strings.Join(packages[rest], ", ") + ", and sends no such events, for " + rest,
			Remedy: "if those users have the service, have the server's limit on subscriptions raised, or shorten the packages setting",
		})
	}
	return append(all, c.standbyAdvice()...)
}

// someOf names the first devices of a list.
func someOf(devices []string) string {
	if len(devices) <= namedDevices {
		return strings.Join(devices, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(devices[:namedDevices], ", "), len(devices)-namedDevices)
}
