package xsiviews

import (
	"cmp"
	"slices"
	"strings"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// In a pickup, the picker makes a call of its own, and BroadWorks joins it with a call that rings at
// another user. One of the two tracking IDs survives. The specification leaves open which, who
// receives CallPickedUp, and in which order the three users' events arrive.
//
// So the first event that connects the two calls reports the whole pickup: the picker's own call is
// cleared, and the ringing call is Diverted and then Established at the picker. That call keeps its ID
// and its data. The other users' events of the pickup add nothing.

const (
	causePickup = "callPickup"
	// maxPickups bounds the remembered pickups.
	maxPickups = 1024
)

// pickup is one that has been reported.
type pickup struct {
	// from is the tracking ID that the ringing call had.
	from string
	// picker is empty until an event of the picker has arrived.
	picker string
}

// pickups are by the surviving tracking ID. They are not replicated: after a failover in the middle of
// one, the picker joins the call with Originated instead of Established.
type pickups = *simplelru.LRU[string, *pickup]

func newPickups() pickups {
	all, _ := simplelru.NewLRU[string, *pickup](maxPickups, nil) // fails only for a size below 1
	return all
}

// userHalf is a user's part in a pickup. Its half is nil if no subscribed user has that part.
type userHalf struct {
	device string
	*half
	// origin is the half's tracking ID before the pickup.
	origin string
}

func (h *half) rings() bool { return h.incoming() && !h.answered }

func isFeatureCode(number string) bool {
	return strings.HasPrefix(number, "*") || strings.HasPrefix(number, "#")
}

// pickup maps an event if it belongs to a pickup, and reports whether it does.
func (m *mapping) pickup(typ xsi.EventType) bool {
	if !m.v.whole {
		return false
	}
	known, ok := m.pickups.Peek(m.h.tracking)
	if ok && m.followsPickup(known, typ) {
		return true
	}
	begun := m.beginPickup(typ)
	if begun != nil && m.followsPickup(begun, typ) {
		return true
	}
	if typ != xsi.CallPickedUp || m.was == nil {
		return false
	}
	if m.h.answered && !m.was.answered {
		m.answered()
	} else {
		m.renamed()
	}
	return true
}

// followsPickup maps the ringing user's or the picker's event of a reported pickup.
func (m *mapping) followsPickup(p *pickup, typ xsi.EventType) bool {
	switch typ {
	case xsi.CallOriginating, xsi.CallCollecting, xsi.CallUpdated, xsi.CallPickedUp, xsi.CallAnswered:
	case xsi.CallOriginated:
		m.replaces()
	default:
		return false
	}
	switch {
	case m.h.incoming():
		return m.h.detached
	case m.was != nil && m.was.answered && m.was.tracking == m.h.tracking: // a later answer follows a transfer
		return false
	case p.picker != "":
		return p.picker == m.device
	case m.was != nil && m.was.goesBy(p.from): // the caller
		return false
	}
	if m.was != nil && m.was.tracking != m.h.tracking {
		m.facts = append(m.facts, ClearedFact(m.was.tracking, m.device, m.device))
	}
	m.establishPicker(p, userHalf{device: m.device, half: m.h})
	return true
}

// beginPickup reports a pickup if the event is the first to show it, and otherwise returns nil.
func (m *mapping) beginPickup(typ xsi.EventType) *pickup {
	before := cmp.Or(m.was, m.h).tracking
	if typ != xsi.CallPickedUp && !m.mayImplyPickup(typ) {
		return nil
	}
	users := m.usersIn(before, m.h.tracking)
	ringing, picker := m.rolesOf(users)
	switch known, _ := m.pickups.Peek(m.h.tracking); {
	case ringing.half == nil && (known != nil || picker.half == nil):
		return nil
	case typ != xsi.CallPickedUp && !m.connectsCaller(ringing, picker, users):
		return nil
	}

	p := &pickup{from: cmp.Or(ringing.origin, before)}
	if picker.device == m.device && ringing.half == nil {
		p.from = m.h.tracking
	}
	m.pickups.Add(m.h.tracking, p)
	hasMoved := func(u userHalf) bool { return u.half != m.h && u.tracking != u.origin }
	if picker.half != nil && picker.origin != p.from && !slices.ContainsFunc(users, hasMoved) {
		m.facts = append(m.facts, ClearedFact(picker.origin, picker.device, picker.device))
	}
	if ringing.half != nil {
		m.divertRinging(p, ringing, picker.device)
	}
	if picker.half != nil {
		m.establishPicker(p, picker)
	}
	return p
}

// mayImplyPickup is true if an unanswered call changes its tracking ID without a transfer.
func (m *mapping) mayImplyPickup(typ xsi.EventType) bool {
	if m.was == nil || m.was.answered || m.was.tracking == m.h.tracking {
		return false
	}
	if m.h.incoming() {
		return typ == xsi.CallWasReleased
	}
	return typ == xsi.CallUpdated || typ == xsi.CallAnswered || typ == xsi.CallForwarded
}

// connectsCaller reports whether an event other than CallPickedUp joins a picker with a waiting caller.
// A supervisor's barge-in also joins two calls, but one of them has been answered by another party.
func (m *mapping) connectsCaller(ringing, picker userHalf, users []userHalf) bool {
	isCaller := func(u userHalf) bool { return u.half != picker.half && (!u.answered || u.far == picker.device) }
	return picker.half != nil && (ringing.half != nil || slices.ContainsFunc(users, isCaller))
}

// usersIn returns the users of two calls, by device. It includes the event's own half.
func (m *mapping) usersIn(before, now string) (users []userHalf) {
	for device, v := range m.byDevice {
		for _, h := range v.halves {
			switch {
			case h.detached || !h.goesBy(before, now) || !m.users.IsPerson(device):
			case h.goesBy(before):
				users = append(users, userHalf{device, h, before})
			default:
				users = append(users, userHalf{device, h, now})
			}
		}
	}
	slices.SortStableFunc(users, func(a, b userHalf) int { return strings.Compare(a.device, b.device) })
	return users
}

// rolesOf finds the ringing user and the picker.
func (m *mapping) rolesOf(users []userHalf) (ringing, picker userHalf) {
	find := func(is func(userHalf) bool) userHalf {
		if i := slices.IndexFunc(users, is); i >= 0 {
			return users[i]
		}
		return userHalf{}
	}
	self := find(func(u userHalf) bool { return u.half == m.h })
	if self.half == nil {
		return ringing, picker
	}
	ringing = self
	if !self.rings() {
		ringing = find(func(u userHalf) bool { return u.rings() })
	}
	if ringing.half != nil {
		oneCall := self.origin == self.tracking
		return ringing, find(func(u userHalf) bool {
			isCaller := u.origin == ringing.origin && (!oneCall || ringing.far == "" || ringing.far == u.device)
			return !u.incoming() && !isCaller
		})
	}
	// The ringing user has left or is not subscribed, so the caller and the picker remain.
	picker = find(func(u userHalf) bool { return !u.incoming() && u.origin != self.origin })
	if picker.half != nil && isFeatureCode(m.was.far) {
		picker = self
	}
	return ringing, picker
}

// divertRinging takes the ringing user out of the call. Its own release then reports nothing.
func (m *mapping) divertRinging(p *pickup, ringing userHalf, picker string) {
	ringing.detached = true
	m.changed[ringing.device] = true
	if ringing.half == m.h && m.was != nil {
		m.was.detached = true
	}
	e := m.addToPickup(p, fsmpb.EventType_DIVERTED, ringing.device, fsmpb.ConnectionState_NULL)
	e.NewDestination = named(picker)
}

// establishPicker brings the picker into the call. Its own events may have gone on to a hold.
func (m *mapping) establishPicker(p *pickup, picker userHalf) {
	p.picker = picker.device
	m.addToPickup(p, fsmpb.EventType_ESTABLISHED, picker.device, fsmpb.ConnectionState_CONNECTED)
	if picker.state == xsi.CallHeld {
		m.addToPickup(p, fsmpb.EventType_HELD, picker.device, fsmpb.ConnectionState_HOLD).Cause = ""
	}
}

// addToPickup adds a fact about a user's own connection, whichever user's event causes it.
func (m *mapping) addToPickup(p *pickup, typ fsmpb.EventType, device string, local fsmpb.ConnectionState) *fsmpb.CallEvent {
	e := m.add(typ, device)
	e.Via, e.Local, e.Cause, e.RenamedFrom = device, local, causePickup, ""
	if p.from != m.h.tracking {
		e.RenamedFrom = p.from
	}
	return e
}

// awaitPickup awaits the user at whom a caller still rings, if a call to a feature access code now has that caller as
// its far end.
func (e *effect) awaitPickup(was *half, tracking, far string) {
	if !isFeatureCode(was.far) || far == was.far || tracking != was.tracking {
		return
	}
	ringsFromFar := func(h *half) bool { return h.rings() && h.far == far }
	for device := range e.byDevice {
		if e.users.IsPerson(device) {
			e.await(device, func() Certainty { return certainIf(slices.ContainsFunc(e.peek(device).live(), ringsFromFar)) })
		}
	}
}
