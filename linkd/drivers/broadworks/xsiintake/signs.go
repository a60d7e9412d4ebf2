package xsiintake

import (
	"fmt"
	"maps"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// An Application Server that crashes loses its users' calls. BroadWorks reports that for each user as it notices,
// and never for a user who gets a new call first. So signs at several users within a short time cause a resync of
// the whole switch. A single sign concerns only its own user.

const (
	signUsers  = 3                // users with a sign
	signWithin = 5 * time.Second  // of each other
	signRest   = 15 * time.Second // after a failover, in which each user's first signs belong to that one
)

const restartedText = "event sequence numbers restarted"

// sign is a set of the signs of a failover.
type sign uint8

const (
	signResync      sign = 1 << iota // the server reports that it has lost updates
	signNewCount                     // the sequence numbers restart
	signUnsolicited                  // a snapshot that this link has not requested
)

// signs has the recent signs.
type signs struct {
	// users has the time of each user's last sign, unless that belongs to a recognised failover.
	users map[string]time.Time
	// restUntil ends the signRest of the last failover, and seen has each user's signs since that failover.
	restUntil time.Time
	seen      map[string]sign
}

func (s *signs) isResting(now time.Time) bool { return now.Before(s.restUntil) }

// note takes a device's sign, and reports whether that completes the evidence of a failover. Each user shows each
// sign once per failover, so a repetition means that the other server has failed too.
func (s *signs) note(device string, is sign, now time.Time) bool {
	first := s.seen[device]&is == 0
	if s.seen != nil {
		s.seen[device] |= is
	}
	if first && s.isResting(now) {
		return false
	}
	if s.users == nil {
		s.users = make(map[string]time.Time)
	}
	s.users[device] = now
	maps.DeleteFunc(s.users, func(_ string, at time.Time) bool { return now.Sub(at) > signWithin })
	if len(s.users) < signUsers {
		return false
	}
	*s = signs{restUntil: now.Add(signRest), seen: make(map[string]sign)}
	return true
}

// observe looks for signs in an event. It returns the fact that resyncs the switch after a failover, or nil.
func (in *Intake) observe(e *Event) *fsmpb.Fact {
	if e.IsExtra() { // each user shows a sign once
		return nil
	}
	kind := e.Data.EventType()
	var is sign
	var what string
	if kind == xsi.CallSubscription && !in.o.Subs.MayBeSolicited(e.Device) && time.Since(in.claimedAt) > signWithin {
		is, what = signUnsolicited, "an unsolicited snapshot"
	}
	if e.Follows == FormerCount {
		is, what = is|signNewCount, restartedText
	}
	if xsiviews.IsResync(kind) {
		is, what = is|signResync, string(kind)
	}
	return in.noteSign(e.Device, is, what)
}

// noteSign is observe for the signs that an event has, which may be none.
func (in *Intake) noteSign(device string, is sign, what string) *fsmpb.Fact {
	if is == 0 || !in.signs.note(device, is, time.Now()) {
		return nil
	}
	reason := fmt.Sprintf("an Application Server failed: %d users affected within %v, most recently %s: %s", signUsers, signWithin, device, what)
	in.conn.Log.Warn("resyncing all devices", "reason", reason)
	return driver.GapFact("", reason)
}

// reportFailover takes the result of observe.
func (in *Intake) reportFailover(resync *fsmpb.Fact) {
	if resync != nil {
		in.views.MarkOld()
		in.conn.Emit(resync)
	}
}
