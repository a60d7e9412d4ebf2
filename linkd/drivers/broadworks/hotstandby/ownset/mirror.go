package ownset

import (
	"context"
	"slices"
	"time"
)

// setTarget follows a change of a device's note. The caller holds the lock.
func (s *Set) setTarget(name string, t Target) {
	if t.User == "" {
		delete(s.targets, name)
	} else {
		s.targets[name] = t
	}
	if d := s.devices[name]; d != nil {
		s.targetChanged(d)
	}
}

// loadTargets reads the targets from the state, if that is due. The caller holds the lock.
func (s *Set) loadTargets() {
	if s.targetsLoaded {
		return
	}
	s.targets = Targets(s.o.Cluster.StoredValues())
	s.targetsLoaded = true
	for _, d := range s.devices {
		s.targetChanged(d)
	}
}

// targetChanged has the device's refused packages tried again. The caller holds the lock.
func (s *Set) targetChanged(d *device) {
	d.lacking = nil
	s.subscriptionsChanged(d)
}

// mirror makes the subscriptions equal to those of the active link.
func (s *Set) mirror(ctx context.Context) {
	unwanted, incomplete := s.compareWithTargets()
	each(unwanted, func(name string) { s.mirrorDevice(ctx, name) })
	each(incomplete, func(name string) { s.mirrorDevice(ctx, name) })
}

// compareWithTargets lists the devices whose user is no longer a target, and those that lack a subscription.
func (s *Set) compareWithTargets() (unwanted, incomplete []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.loadTargets()
	for name, d := range s.devices {
		if !d.mirrors && d.feedPhase() == unfed && s.targets[name].User != d.user {
			unwanted = append(unwanted, name)
		}
	}
	for name := range s.targets {
		if d := s.devices[name]; s.feed == nil && (d == nil || !d.mirrors) {
			incomplete = append(incomplete, name)
		}
	}
	if len(incomplete) == 0 {
		s.limited = false
	}
	if !s.maySubscribe() {
		return unwanted, nil
	}
	return unwanted, incomplete
}

// maySubscribe reports whether a standby may make subscriptions now. The caller holds the lock.
func (s *Set) maySubscribe() bool {
	if s.feed != nil || s.intactSince.IsZero() || time.Now().Before(s.pausedUntil) {
		return false
	}
	return s.o.Cluster.MayMirror()
}

func (s *Set) mirrorDevice(ctx context.Context, name string) {
	s.pace.wait(ctx, s.countMissing(name)) // before the reservation, for which a claim would wait
	release, err := s.reserve(ctx, name)
	if err != nil {
		return
	}
	defer release()
	t, ok := s.targetToMirror(name)
	if !ok {
		return
	}
	d := s.trim(ctx, name, t)
	for _, p := range t.Packages {
		err := s.add(ctx, d, p, s.o.Server.Subscribe)
		if s.o.Server.Refused(err) && p != t.Packages[0] {
			err = s.examineRefusal(ctx, d, p, err)
		}
		if err != nil {
			s.noteFailure(d, err)
			return
		}
	}
}

// countMissing returns how many subscriptions mirrorDevice would request.
func (s *Set) countMissing(name string) (missing int) {
	t, ok := s.targetToMirror(name)
	if !ok {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range t.Packages {
		d := s.devices[name]
		has := d != nil && slices.Contains(d.target().Packages, p)
		if !has && !s.unused[subject{t.User, p}].inherited {
			missing++
		}
	}
	return missing
}

// targetToMirror returns what a device's subscriptions are to become, or false if they must stay as they are.
func (s *Set) targetToMirror(name string) (Target, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d, t := s.devices[name], s.targets[name]
	switch holder := s.byUser[t.User]; {
	case d != nil && d.feedPhase() != unfed:
		return Target{}, false
	case d != nil && d.user != t.User:
		return Target{}, true
	case holder != nil && holder != d: // a hoteling guest's own DN, whose note is about to be deleted
		return Target{}, false
	case d != nil:
		return d.obtainable(t), s.maySubscribe() && !d.isPaused()
	}
	return t, s.maySubscribe()
}
