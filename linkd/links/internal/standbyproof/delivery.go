package standbyproof

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
)

// This file answers whether a connection with anchors still receives events (anchor/overdue.go).

// differsFor is how long after a difference two links are assumed to differ for good.
const differsFor = time.Minute

// withAnchors runs f under the lock, if the connection anchors and has not been claimed.
func (a *anchors) withAnchors(f func(*anchor.Buffer)) {
	a.beforeClaim(func(buffer) {
		if a.anchored != nil {
			f(a.anchored)
		}
	})
}

// checkCopies probes the connection if a copy may be overdue.
func (a *anchors) checkCopies(ctx context.Context) {
	awaits := false
	a.withAnchors(func(b *anchor.Buffer) { awaits = b.AwaitsCopy() })
	if !awaits {
		return
	}
	sent := time.Now()
	a.probe(ctx, func() {
		a.anchored.DropOverdue(sent)
		a.suspected.Store(a.anchored.EventlessSince() != nil)
	})
}

func (a *anchors) Eventless(v *fsm.State) bool {
	stored, _ := v.Link(a.link.Name)
	eventless := stored.GetEventless() != nil
	if eventless || a.suspected.Load() {
		a.withAnchors(func(b *anchor.Buffer) { eventless = b.Eventless(v) })
	}
	return eventless
}

func (a *anchors) Differs() bool {
	differs := true // a mirror may never cover
	a.withAnchors(func(b *anchor.Buffer) { differs = time.Since(b.Reordered().At) < differsFor })
	return differs
}

func (a *anchors) Mark(v *fsm.State) (report *fsmpb.LinkReport) {
	stored, _ := v.Link(a.link.Name)
	mark := stored.GetEventless()
	a.withAnchors(func(b *anchor.Buffer) {
		switch since := b.EventlessSince(); {
		case mark != nil && b.Refutes(mark):
			report = &fsmpb.LinkReport{Link: a.link.Name, Delivers: true}
		case mark == nil && since != nil && !stored.GetUp(): // the active link shows that its own server works
			report = &fsmpb.LinkReport{Link: a.link.Name, Eventless: since}
		}
	})
	return report
}

func (a *anchors) Missing() (gaps []*fsmpb.Fact) {
	const reason = "the link never delivered events that the previous link had"
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.anchored == nil || a.anchored.Drained() {
		return nil
	}
	devices, wholeLink := a.anchored.Missing()
	if wholeLink {
		return []*fsmpb.Fact{driver.LostFact("", reason)}
	}
	for _, device := range devices {
		gaps = append(gaps, driver.LostFact(device, reason))
	}
	return gaps
}
