package standbyproof

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// Rounds of probes anchor a standby's devices (see package anchor). They follow each other quickly
// while a device is not covered, then once a second until all anchors are final, and then stop.
const (
	quickRoundGap = anchor.MinAgreement
	slowRoundGap  = time.Second
	// quickRounds bounds the quick rounds that cover no further device.
	quickRounds = 4
)

// shortfall is the number of devices without cover in an epoch. Rounds that were useless in one epoch say nothing
// about the next.
type shortfall struct {
	devices int
	epoch   uint64
}

// runRounds runs rounds until ctx ends.
func (a *anchors) runRounds(ctx context.Context) {
	var last time.Time // end of the last round
	var before shortfall
	quick := 0
	for clock.Sleep(ctx, quickRoundGap); ctx.Err() == nil; clock.Sleep(ctx, quickRoundGap) {
		a.checkCopies(ctx)
		v := a.link.View()
		provisional, uncovered := 0, 0
		a.beforeClaim(func(b *anchor.Buffer) {
			b.SetLag(a.link.lag(v))
			b.ReviewSnapshots(v)
			provisional, uncovered = b.Searching()
		})
		sw, _ := v.Switch(a.link.Switch)
		if now := (shortfall{uncovered, sw.GetEpoch()}); now != before {
			quick, before = quickRounds, now
		}
		if due := uncovered > 0 && quick > 0 || provisional > 0 && time.Since(last) >= slowRoundGap; due && a.round(ctx) {
			quick, last = quick-1, time.Now()
		}
	}
}

// round sends probes A, L and B. It reports whether it sent any.
func (a *anchors) round(ctx context.Context) bool {
	probeActive := a.link.ActiveProber()
	if probeActive == nil {
		return false
	}
	var r *anchor.Round
	if a.probe(ctx, func() { r = a.buffer.Begin() }) && probeActive(ctx, r) {
		v := a.link.View()
		a.probe(ctx, func() { a.buffer.Finish(r, v) })
	}
	return true
}

// probe runs f under the lock, in the place of the response to a probe on the standby's connection.
// It reports whether f ran.
func (a *anchors) probe(ctx context.Context, f func()) bool {
	done := make(chan bool, 1)
	a.link.RequestStatus(func(responded bool) {
		ran := false
		if responded {
			a.beforeClaim(func(*anchor.Buffer) { f(); ran = true })
		}
		done <- ran
	})
	select {
	case ran := <-done:
		return ran
	case <-ctx.Done():
		return false
	}
}
