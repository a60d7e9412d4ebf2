package xsilink

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// An Application Server that stops without grace takes the calls of its users with
// it, and BroadWorks tells of it user by user, as it notices; of those who have a new
// call first it never tells. Several users with a sign of it within a short time mean
// that it happened: then everything of the switch is compared anew, users with live
// calls first. A single sign concerns its own user alone.

const (
	signUsers  = 3                // users with a sign
	signWithin = 5 * time.Second  // of each other
	signRest   = 15 * time.Second // after a failover, in which its further signs mean nothing new
)

// sign is what a user's event shows of a failover.
type sign uint8

const (
	signResync  sign = 1 << iota // BroadWorks says that it lost updates
	signAnew                     // events are numbered anew
	signUnasked                  // a snapshot that nobody asked for
)

// signs are the signs that were seen lately.
type signs struct {
	users map[string]time.Time
	rest  time.Time       // until then first signs mean nothing new
	seen  map[string]sign // since the failover that was recognised last
}

// note notes what is a sign at a device, and tells whether there are enough. After a
// failover each user shows each sign once; a second time means that the other server
// failed as well.
func (s *signs) note(device string, is sign, now time.Time) bool {
	first := s.seen[device]&is == 0
	if s.seen != nil {
		s.seen[device] |= is
	}
	if first && now.Before(s.rest) {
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
	s.users, s.seen, s.rest = nil, make(map[string]sign), now.Add(signRest)
	return true
}

// observe looks for signs in an event. It returns the fact that everything of the
// switch has to be compared anew, if an Application Server failed.
func (i *inbox) observe(device string, e *xsi.SubscriptionEvent, restarted bool) *fsmpb.Fact {
	kind, now := e.Data.EventType(), time.Now()
	var is sign
	var what string
	if kind == xsi.CallSubscription && !i.subs.wasAsked(device, now) && now.Sub(i.ledAt) > signWithin {
		is, what = signUnasked, "an unsolicited snapshot"
	}
	if restarted {
		is, what = is|signAnew, "event sequence numbers restarted"
	}
	if resyncs(kind) {
		is, what = is|signResync, string(kind)
	}
	return i.noteSign(device, is, what)
}

// noteSign is observe for the signs that an event has, which may be none.
func (i *inbox) noteSign(device string, is sign, what string) *fsmpb.Fact {
	if is == 0 || !i.signs.note(device, is, time.Now()) {
		return nil
	}
	reason := fmt.Sprintf("an Application Server failed: %d users affected within %v, most recently %s: %s", signUsers, signWithin, device, what)
	i.log.Warn("resyncing all devices", "reason", reason)
	return driver.MissedFact("", reason)
}

// resyncs tells the events by which a server says that it lost updates.
func resyncs(t xsi.EventType) bool {
	return t == xsi.CallSubscriptionResync || t == xsi.ACDSubscriptionResync || t == xsi.RoutePointSubscriptionResync
}

// Order holds within one user's events only. What is told of one user minutes after what
// was told of another, because events were not answered in time, can leave a party in a
// call that is long over. So the state's calls are held against what the users themselves
// were last told, which costs the server nothing. A difference that lasts is settled by a
// snapshot.

// driftEvery is the time between two looks: by far longer than facts take into the state.
const driftEvery = 10 * time.Second

// watchDrift looks for devices whose calls differ, until the connection is over.
func (vs *views) watchDrift() {
	before := make(map[string]bool)
	for range vs.Every(driftEvery) {
		before = vs.drifted(before)
	}
}

// drifted returns the devices that differ, and asks for snapshots of those that did so
// before, too, and of queues that calls left long ago.
func (vs *views) drifted(before map[string]bool) map[string]bool {
	var devices []string
	vs.InTurn(func() { devices = slices.Collect(maps.Keys(vs.byDevice)) })
	now := make(map[string]bool)
	for _, device := range devices {
		vs.InTurn(func() { // one by one: events go on
			switch {
			case vs.leftBehind(device):
				vs.Tell(driver.LostFact(device, "a call left its queue without an event"))
			case !vs.differs(device):
			case before[device]:
				vs.Tell(driver.LostFact(device, "the device's calls differ from those that its events reported"))
			default:
				now[device] = true
			}
		})
	}
	vs.InTurn(vs.moves.age)
	return now
}

// differs tells whether the state has a device in a call that it isn't in, or not in one
// that it is in.
func (vs *views) differs(device string) bool {
	v := vs.byDevice[device]
	if v == nil || !v.whole || vs.o.kind(device) != person {
		return false
	}
	live, parts := v.live(), vs.o.State.Parts(device)
	return slices.ContainsFunc(parts, func(p driver.Part) bool {
		return !slices.ContainsFunc(live, func(h *half) bool { return h.accountsFor(p, parts) })
	}) || slices.ContainsFunc(live, func(h *half) bool {
		return !slices.ContainsFunc(parts, func(p driver.Part) bool { return h.goesBy(p.Tracking...) })
	})
}

// accountsFor reports whether a half is the part p of its device's parts. A former tracking ID
// counts only while no part has the present one: otherwise the state holds the call twice.
func (h *half) accountsFor(p driver.Part, parts []driver.Part) bool {
	present := func(p driver.Part) bool { return slices.Contains(p.Tracking, h.tracking) }
	return present(p) || h.goesBy(p.Tracking...) && !slices.ContainsFunc(parts, present)
}

// A call waits in one place: once it is answered, or waits elsewhere, the queue that had it
// is told. If that event is lost and is the queue's last one for long, no gap in the numbers
// shows it, and the state has what the queue was told. What the others are told shows it.

// moves are where calls were answered or began to wait, by tracking ID.
type moves struct {
	now    map[string]string // since the last look for drift
	before map[string]string // before it: who had the call was told by now
}

func (m *moves) note(tracking, device string) {
	if m.now == nil {
		m.now = make(map[string]string)
	}
	m.now[tracking] = device
}

// age ends a look for drift.
func (m *moves) age() { m.now, m.before = nil, m.now }

// leftBehind tells whether a queue still has a call that went on before the last look.
func (vs *views) leftBehind(device string) bool {
	v := vs.byDevice[device]
	return v != nil && vs.o.kind(device) != person && slices.ContainsFunc(v.live(), func(h *half) bool {
		at, moved := vs.moves.before[h.tracking]
		_, again := vs.moves.now[h.tracking]
		return moved && !again && at != device
	})
}
