package links

import (
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/fitness"
)

// Once the end of a monitor is committed, its device has a gap, and every standby drops its anchor. So the
// active link withholds such facts until it is clear whether the device or the link is at fault. If the link
// fails, they are never committed, and it ends like a link whose connection was cut.
const (
	// A server may end its monitors one by one. The facts wait for withholdQuiet after the last end, and
	// for withholdLimit at most, while other monitors run.
	withholdQuiet = 2 * time.Second
	withholdLimit = 5 * time.Second
)

// withheld has a claimed sink's facts about ended and refused monitors. It changes only in the connection's
// turn, which keeps the facts of a device in order.
type withheld struct {
	sink *factSink

	mu      sync.Mutex // is not held while facts are sent
	facts   []*fsmpb.Fact
	devices map[string]bool // of facts; true: its monitor is still to be started again
	// first is when the first of the facts arrived, and lastEnd the last end of a monitor.
	first, lastEnd time.Time
	// restarted has the time of each device's last new monitor within jobRetry.
	restarted map[string]time.Time
	// retired is true once a later sink has the connection.
	retired bool
}

// takes reports whether a fact is withheld or dropped. If not, it first sends those that must precede it.
func (w *withheld) takes(e *examiner, f *fsmpb.Fact) bool {
	m := f.GetMonitor()
	if e == nil || !e.enabled || m == nil && f.GetStatus().GetStatus() != fsm.StatusDisabled {
		return false
	}
	condition := e.condition()
	if m == nil { // the link ends with this status, which would mark the gaps as well
		return condition == fitness.Lapsed && w.holds()
	}
	response := fitness.Classify(m)
	w.mu.Lock()
	_, held := w.devices[m.Device]
	retired := w.retired
	w.mu.Unlock()
	switch {
	case retired:
		return false
	case response >= fitness.Ignored && e.tries(m.Device) && !e.l.isWanted(e.l.m.o.Replica.View(), m.Device):
		return true // no client has asked for that monitor
	case response == fitness.Ignored && condition.NeedsTrial(): // the verdict will take too long for the clients
		w.release()
		return false
	case response == fitness.Ended,
		response.Accuses() && held,
		response.Accuses() && condition.NeedsTrial() && e.l.wasAccepted(m.Device):
		w.add(f, response == fitness.Ended)
		e.poke() // it may have looked before the claim was complete
		return true
	case held:
		w.release()
	}
	return false
}

func (w *withheld) add(f *fsmpb.Fact, ended bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.facts) == 0 {
		w.first, w.devices = time.Now(), make(map[string]bool)
	}
	if ended {
		w.lastEnd = time.Now()
	}
	w.facts = append(w.facts, f)
	w.devices[f.GetMonitor().Device] = ended
}

// holds reports whether any fact is withheld.
func (w *withheld) holds() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.facts) > 0
}

// release sends the facts. The caller has the connection's turn.
func (w *withheld) release() {
	w.mu.Lock()
	facts := w.facts
	w.facts, w.devices = nil, nil
	w.mu.Unlock()
	for _, f := range facts {
		w.sink.sendUnlessCopy(f)
	}
}

// retire releases the facts, and withholds no more.
func (w *withheld) retire(conn driver.Conn) {
	inTurn(conn, func() {
		w.mu.Lock()
		w.retired = true
		w.mu.Unlock()
		w.release()
	})
}

// review releases the facts if the link has been acquitted or they have waited long enough. Otherwise it
// starts one ended monitor again, whose success releases them. It reports whether any are left.
func (w *withheld) review(e *examiner, tried bool) (left bool) {
	w.mu.Lock()
	empty, due := len(w.facts) == 0, time.Since(w.lastEnd) >= withholdQuiet || time.Since(w.first) >= withholdLimit
	w.mu.Unlock()
	switch {
	case empty:
		return false
	case e.condition().NeedsTrial():
	case tried || due:
		inTurn(e.conn, func() {
			if c := e.condition(); c.Usable() && !c.NeedsTrial() {
				w.release()
			}
		})
	default:
		if device, ok := w.nextRestart(); ok {
			e.conn.Watch(device, func(bool) {})
		}
	}
	return true
}

// nextRestart returns a device whose monitor has ended. One that the switch ends again and again waits for jobRetry.
func (w *withheld) nextRestart() (device string, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	recent := make(map[string]time.Time)
	for device, at := range w.restarted {
		if time.Since(at) < jobRetry {
			recent[device] = at
		}
	}
	w.restarted = recent
	for device, due := range w.devices {
		if due && recent[device].IsZero() {
			w.devices[device], recent[device] = false, time.Now()
			return device, true
		}
	}
	return "", false
}

// inTurn runs f between two of a connection's facts.
func inTurn(conn driver.Conn, f func()) {
	if line, ok := conn.(interface{ InTurn(func()) }); ok {
		line.InTurn(f)
	}
}
