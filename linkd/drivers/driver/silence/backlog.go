package silence

import "time"

// BacklogAge returns how old the connection's latest events may be, because a silence has delayed them. If the
// connection ends, the events that it loses can be as old. It returns 0 if no event is late, and for a nil Watch.
func (w *Watch) BacklogAge() time.Duration {
	if w == nil {
		return 0
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if from := w.backlogFrom(); !from.IsZero() {
		return time.Since(from)
	}
	return 0
}

// LastSilence returns the times of the responses before and after the last silence. They are zero if there
// was none, and for a nil Watch.
func (w *Watch) LastSilence() (began, ended time.Time) {
	if w == nil {
		return time.Time{}, time.Time{}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.lastBefore.IsZero() {
		return time.Time{}, time.Time{}
	}
	return w.lastBefore, w.resumed
}

// backlogFrom returns the start of the silence whose events may still be arriving, or zero. The caller holds the lock.
func (w *Watch) backlogFrom() time.Time {
	workedUntil := time.Now()
	if w.wait != nil {
		workedUntil = w.wait.probed
	}
	switch {
	case !w.silentFrom.IsZero() && workedUntil.Sub(w.resumed) < catchUp:
		return w.silentFrom
	case w.wait.isSilent():
		return w.wait.probed.Add(-unnoticed)
	}
	return time.Time{}
}
