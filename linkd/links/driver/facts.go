package driver

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/iolock"
)

// Facts hands on what the switch says, in the order in which it spoke.
type Facts struct {
	// Sink is who gets it; nil: nobody, the link stands by. It is for those whose turn it
	// is, like everything that a driver knows of the far side.
	Sink Sink

	turn  iolock.Mutex
	told  atomic.Uint64
	began time.Time

	timing sync.Mutex
	since  time.Time     // when the present Hear began; zero: there is none
	spent  time.Duration // in earlier ones
}

// Lead implements Conn.
func (f *Facts) Lead(sink Sink) { f.InTurn(func() { f.Sink = sink }) }

// InTurn runs do in its place among what the switch says.
func (f *Facts) InTurn(do func()) {
	f.turn.Lock()
	defer f.turn.Unlock()
	do()
}

// Hear runs do, which deals with something that the switch said, in its turn. If that takes
// too long, the log takes no facts.
func (f *Facts) Hear(do func()) {
	f.timing.Lock()
	f.since = time.Now()
	f.timing.Unlock()
	f.InTurn(do)
	f.timing.Lock()
	defer f.timing.Unlock()
	f.since, f.spent = time.Time{}, f.spent+time.Since(f.since)
}

// listened is the time that the connection has not spent in Hear.
func (f *Facts) listened() time.Duration {
	f.timing.Lock()
	defer f.timing.Unlock()
	return cmp.Or(f.since, time.Now()).Sub(f.began) - f.spent
}

// Busy is for how long something that the switch said is being dealt with; 0: nothing is.
func (f *Facts) Busy() time.Duration {
	f.timing.Lock()
	defer f.timing.Unlock()
	if f.since.IsZero() {
		return 0
	}
	return time.Since(f.since)
}

// Tell hands on a fact, if there is one. It is for those whose turn it is.
func (f *Facts) Tell(fact *fsmpb.Fact) {
	if f.Sink != nil && fact != nil {
		f.told.Add(1)
		f.Sink.Fact(fact)
	}
}

// TellUnread hands on an event that nobody read, if the sink takes such. It is for those whose
// turn it is.
func (f *Facts) TellUnread(u Unread) bool {
	sink, ok := f.Sink.(UnreadSink)
	if ok = ok && sink.FactUnread(u); ok {
		f.told.Add(1)
	}
	return ok
}

// Last is the ordinal of the last fact that the sink took. It is for those whose turn it is.
func (f *Facts) Last() uint64 {
	if f.Sink == nil {
		return 0
	}
	return f.Sink.Last()
}

// MonitorFact says what became of a monitor.
func MonitorFact(m *fsmpb.UpstreamMonitor) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: m}}
}

// RouterFact says what became of the registration as a router.
func RouterFact(r *fsmpb.RouterUp) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_RouterUp{RouterUp: r}}
}

// OutcomeFact says what became of a client's request.
func OutcomeFact(o *fsmpb.Outcome) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: o}}
}

// SnapshotFact says how a device is.
func SnapshotFact(s *fsmpb.DeviceSnapshot) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: s}}
}

// LostFact says that events of a device may be lost, or of the whole switch if it is empty:
// a snapshot is asked for.
func LostFact(device, reason string) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: device, Reason: reason}}}
}

// MissedFact is LostFact for a switch that redelivers events, when its link cannot show that it has
// them all. Clients receive messagesLost after the snapshot.
func MissedFact(device, reason string) *fsmpb.Fact {
	f := LostFact(device, reason)
	f.GetLost().Missed = true
	return f
}
