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
