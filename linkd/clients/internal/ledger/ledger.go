package ledger

import (
	"time"

	"github.com/holdline/holdline/fsm"
)

// lossEvery is the shortest time between two messagesLost, because a client resyncs after each.
const lossEvery = time.Second

// Ledger holds the debts of one connection. The zero value owes nothing.
type Ledger struct {
	// position is the last record that was read while nothing was owed.
	position fsm.Position
	// replaying is true from the start of a replay until its last record is sent.
	replaying bool
	// corrections counts the monitors whose corrections are still to be sent.
	corrections int
	// loss is the reason for the messagesLost that is owed. It is empty if none is.
	loss string
	// lossSent is when the last messagesLost was sent.
	lossSent time.Time
	// gap becomes a loss when its report is due.
	gap linkGap
}

// Position returns the record up to which the connection has produced every message for its client.
func (l *Ledger) Position() fsm.Position { return l.position }

// Advance moves the position to the record that was read last, and reports whether that was allowed.
// leaving means that the client may close the connection without reading further.
func (l *Ledger) Advance(read fsm.Position, leaving bool) bool {
	if leaving || l.holdsPosition() {
		return false
	}
	l.position = read
	return true
}

// holdsPosition is the rule that prevents silent loss. It has one term for each debt.
func (l *Ledger) holdsPosition() bool {
	return l.replaying || l.corrections > 0 || l.loss != "" || l.gap.holdsPosition()
}

// StartReplay notes that the client is owed records that it has missed.
func (l *Ledger) StartReplay() { l.replaying = true }

// EndReplay notes that the last of those records is sent.
func (l *Ledger) EndReplay() { l.replaying = false }

// StartCorrection notes that one more monitor is owed its corrections.
func (l *Ledger) StartCorrection() { l.corrections++ }

// EndCorrection notes that one monitor's corrections are sent.
func (l *Ledger) EndCorrection() { l.corrections-- }

// OweLoss notes that events may be missing. One messagesLost covers all losses before it.
func (l *Ledger) OweLoss(reason string) { l.loss = reason }

// OwesLoss reports whether a messagesLost is still to be sent.
func (l *Ledger) OwesLoss() bool { return l.loss != "" }

// LossReady reports whether a messagesLost is owed, and waits for nothing but its time. It follows replays
// and corrections, so that the snapshots that the client then takes are not ahead of its events.
func (l *Ledger) LossReady() bool { return l.loss != "" && !l.replaying && l.corrections == 0 }

// TakeLoss returns the reason for the messagesLost that the caller must send now, if one is due.
func (l *Ledger) TakeLoss(now time.Time) (reason string, due bool) {
	if !l.LossReady() || now.Sub(l.lossSent) < lossEvery {
		return "", false
	}
	reason = l.loss
	l.loss, l.lossSent = "", now
	return reason, true
}

// LossDue returns when TakeLoss succeeds if nothing else changes, or zero.
func (l *Ledger) LossDue() time.Time {
	if !l.LossReady() {
		return time.Time{}
	}
	return l.lossSent.Add(lossEvery)
}
