package ownset

import (
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/xsi"
)

// All nodes share one login, and so any limit on its requests. A standby's subscriptions and rounds are the only
// work that can wait, so they yield after a 503 or 429. Renewals never wait here, nor does the node that has the feed.

const (
	// minRate and maxRate bound the rate of a slowed standby, in requests per second. Above maxRate it is unlimited.
	minRate = 4
	maxRate = 4096
	// doubleEvery is the time in which the rate recovers from one halving.
	doubleEvery = 15 * time.Second
	// paceWindow is the span over which the rate is measured. All overloads within one count as one.
	paceWindow = time.Second
)

// admission is a number of requests that were permitted together.
type admission struct {
	at       time.Time
	requests int
}

// pace limits the rate of a standby's own work. It is safe for concurrent use.
type pace struct {
	// turn is held by the one caller that waits for its time.
	turn chan struct{}

	mu sync.Mutex
	// hasFeed is true while the node has the active link. Its rate is then unlimited.
	hasFeed bool
	// slowedTo is the rate as of slowedAt, which is zero if there has been no overload.
	slowedTo float64
	slowedAt time.Time
	// recent has the admissions of the last paceWindow, oldest first.
	recent []admission
	// last is the latest admission.
	last admission
}

func newPace() *pace { return &pace{turn: make(chan struct{}, 1)} }

func (p *pace) setHasFeed(has bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hasFeed = has
}

// rate returns the permitted requests per second, which may be infinite.
func (p *pace) rate() float64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.rateLocked()
}

func (p *pace) rateLocked() float64 {
	rate := p.slowedTo * math.Exp2(time.Since(p.slowedAt).Seconds()/doubleEvery.Seconds())
	if p.hasFeed || p.slowedAt.IsZero() || rate > maxRate {
		return math.Inf(1)
	}
	return rate
}

// wait returns when some requests may be sent, or ctx has ended.
func (p *pace) wait(ctx context.Context, requests int) {
	if requests == 0 {
		return
	}
	select {
	case p.turn <- struct{}{}:
	case <-ctx.Done():
		return
	}
	defer func() { <-p.turn }()
	if delay := p.delay(); delay > 0 {
		clock.Sleep(ctx, delay)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last = admission{time.Now(), requests}
	p.recent = append(p.recentLocked(), p.last)
}

// delay returns how long the last admission still uses the rate.
func (p *pace) delay() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	needed := time.Duration(float64(p.last.requests) / p.rateLocked() * float64(time.Second))
	return needed - time.Since(p.last.at)
}

func (p *pace) recentLocked() []admission {
	for len(p.recent) > 0 && time.Since(p.recent[0].at) > paceWindow {
		p.recent = p.recent[1:]
	}
	return p.recent
}

// note takes the result of any request of the Set. An overload halves the rate, if that has been in use.
func (p *pace) note(result error) {
	if !errors.Is(result, xsi.ErrOverload) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	sent := 0
	for _, a := range p.recentLocked() {
		sent += a.requests
	}
	if sent == 0 || time.Since(p.slowedAt) < paceWindow {
		return
	}
	p.slowedTo = max(min(p.rateLocked(), float64(sent)/paceWindow.Seconds())/2, minRate)
	p.slowedAt = time.Now()
}
