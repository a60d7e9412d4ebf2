package anchor

import "time"

// Anomaly is the last observation that contradicts one assumption of the proof. At is zero if there is none.
type Anomaly struct {
	At     time.Time
	Device string
	Lag    time.Duration // by which a response has at least overtaken the device's event
}

// Reordered returns when the two connections last had a device's events in different orders.
func (b *Buffer) Reordered() Anomaly { return b.reordered }

// Overtaken returns when a covered device's offset last turned out to be wrong. Rounds agree on a wrong
// offset only while their responses overtake an event.
func (b *Buffer) Overtaken() Anomaly { return b.overtaken }

func (b *Buffer) noteReordered(device string) { b.reordered = Anomaly{At: time.Now(), Device: device} }

// noteWrongOffset takes the time for which rounds have agreed on an offset that was wrong.
func (b *Buffer) noteWrongOffset(device string, agreed time.Duration) {
	if agreed >= b.lag {
		b.overtaken = Anomaly{At: time.Now(), Device: device, Lag: agreed}
	}
}

// Delayed is Overtaken for an event that has certainly arrived late. An omitted event also moves an offset.
func (b *Buffer) Delayed() Anomaly { return b.delayed }

// noteIfDelayed takes a stream's right offset. If that pairs all its events from the first on, none was omitted.
func (b *Buffer) noteIfDelayed(device string, s *stream, offset int) {
	if agreed := s.search.agreedBeside(offset); agreed >= b.lag && offset == 0 && s.consistent(offset, b.callIDs()) {
		b.delayed = Anomaly{At: time.Now(), Device: device, Lag: agreed}
	}
}
