package ownset

import (
	"cmp"
	"context"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// The server refuses a subscription at a limit, and also if the user lacks the package's service. The active link
// may have noted that package all the same, because a list of packages is accepted for any user (§4.2.4.6).

const (
	// limitPause is how long a standby makes no subscription to a user after a refusal at a limit.
	limitPause = 30 * time.Second
	// maxPaused is the number of paused users at which the standby pauses all, so that a full server gets few requests.
	maxPaused = atOnce
	// failurePause follows any other failure.
	failurePause = time.Second
)

func (d *device) isPaused() bool { return time.Now().Before(d.pausedUntil) }

// examineRefusal takes the refusal of a reserved device's further package. It returns nil if the device now has that
// package, or needs none.
func (s *Set) examineRefusal(ctx context.Context, d *device, p xsi.Package, refusal error) error {
	lacks, err := s.o.Server.LacksService(ctx, d.user, p)
	if !lacks {
		return cmp.Or(err, refusal)
	}
	err = s.add(ctx, d, p, s.o.Server.Subscribe) // room may have been made between the refusal and the test
	if !s.o.Server.Refused(err) {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	d.lacking = append(d.lacking, p)
	s.subscriptionsChanged(d)
	return nil
}

// noteFailure takes the error of a standby's subscription. A refusal counts as one at a limit.
func (s *Set) noteFailure(d *device, err error) {
	s.pace.note(err)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.o.Server.Refused(err) {
		s.pause(failurePause)
		return
	}
	if !s.limited {
		s.o.Logger.Warn("hot standby's subscription refused: check the server's limit on subscriptions", "device", d.name, "error", err)
	}
	s.limited = true
	d.pausedUntil = time.Now().Add(limitPause)
	if s.countPaused() >= maxPaused {
		s.pause(limitPause)
	}
}

// pause stops all of a standby's subscriptions for at least some time. The caller holds the lock.
func (s *Set) pause(d time.Duration) {
	if until := time.Now().Add(d); until.After(s.pausedUntil) {
		s.pausedUntil = until
	}
}

// countPaused needs the lock.
func (s *Set) countPaused() (n int) {
	for _, d := range s.devices {
		if d.isPaused() {
			n++
		}
	}
	return n
}
