package standbyproof

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// This file answers whether a connection with anchors still receives events (anchor/overdue.go).

// differsFor is how long after a difference two links are assumed to differ for good.
const differsFor = time.Minute

// checkCopies probes the connection if a copy may be overdue.
func (a *anchors) checkCopies(ctx context.Context) {
	awaits := false
	a.beforeClaim(func(b *anchor.Buffer) { awaits = b.AwaitsCopy() })
	if !awaits {
		return
	}
	sent := time.Now()
	a.probe(ctx, func() {
		a.buffer.DropOverdue(sent)
		a.suspected.Store(a.buffer.EventlessSince() != nil)
	})
}

func (a *anchors) Eventless(v *fsm.State) bool {
	stored, _ := v.Link(a.link.Name)
	eventless := stored.GetEventless() != nil
	if eventless || a.suspected.Load() {
		a.beforeClaim(func(b *anchor.Buffer) { eventless = b.Eventless(v) })
	}
	return eventless
}

func (a *anchors) Differs() (differs bool) {
	a.beforeClaim(func(b *anchor.Buffer) { differs = time.Since(b.Reordered().At) < differsFor })
	return differs
}

func (a *anchors) Mark(v *fsm.State) (report *fsmpb.LinkReport) {
	stored, _ := v.Link(a.link.Name)
	mark := stored.GetEventless()
	a.beforeClaim(func(b *anchor.Buffer) {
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
	if a.buffer == nil || a.buffer.Drained() {
		return nil
	}
	devices, wholeLink := a.buffer.Missing()
	if wholeLink {
		return []*fsmpb.Fact{driver.ResyncFact("", reason)}
	}
	for _, device := range devices {
		gaps = append(gaps, driver.ResyncFact(device, reason))
	}
	return gaps
}
