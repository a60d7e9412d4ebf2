package links

import (
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
)

// Pauses before a monitor that got no answer, or that the switch refused or ended, is
// tried again; they grow with each failure.
const (
	jobRetry    = time.Second
	jobRetryMax = time.Minute
)

// job is what is known of the work on one device.
type job struct {
	open   bool      // asked, not answered
	up     bool      // what was started is there
	fact   uint64    // ordinal of the fact that says what came of it
	fails  int       // in a row
	resync uint64    // Device.Resync as the last snapshot answered it
	again  time.Time // not before
	data   []byte    // private data with which a standby's monitor was started
	pass   uint64    // the standby's last comparison that found the monitor wanted
	stale  bool      // the standby's demand changed while the job was open
}

// finish notes what came of a job.
func (j *job) finish(ok bool, fact uint64) {
	j.open, j.fact = false, fact
	if ok {
		j.fails = 0
		j.again = time.Time{}
		return
	}
	j.again = time.Now().Add(min(jobRetry<<min(j.fails, 10), jobRetryMax))
	j.fails++
}

// jobs are those of one kind, by device.
type jobs map[string]*job

func (js jobs) of(device string) *job {
	if js[device] == nil {
		js[device] = new(job)
	}
	return js[device]
}

// worklist is devices to work on: those with live calls first, those for which the switch
// doesn't answer last. Clients that wait for theirs take turns, and so does what nobody waits
// for. It is taken from the state's list when it is used up.
type worklist struct{ devices []string }

// turnsAtOnce bounds a list that clients wait for: who comes later waits no longer.
const turnsAtOnce = 256

// maxRefills lengthens the list where many devices wait, because each refill reads them all.
const maxRefills = 32

func (w *worklist) fill(v *fsm.State, seq func(func(*fsm.Device) bool), want func(*fsm.Device) bool) {
	if len(w.devices) > 0 {
		return
	}
	var silent []string
	total := 0
	quiet := make(map[uint64][]string) // by the session that waits; 0: none
	for d := range seq {
		switch {
		case !want(d):
		case d.Silent > 0:
			silent = append(silent, d.Id)
		case len(d.Calls) > 0:
			w.devices = append(w.devices, d.Id)
		default:
			client := fsm.Waiting(v, d)
			quiet[client] = append(quiet[client], d.Id)
			total++
		}
	}
	if total+len(silent) == 0 { // as after most Raft entries
		return
	}
	clients := slices.Sorted(maps.Keys(quiet))
	most := max(turnsAtOnce, total/maxRefills)
	if len(clients) == 1 && clients[0] == 0 {
		most = len(quiet[0])
	}
	for turn, n := 0, 0; len(clients) > 0; turn++ {
		clients = slices.DeleteFunc(clients, func(c uint64) bool { return turn >= len(quiet[c]) })
		for _, c := range clients {
			if n++; n > most {
				return
			}
			w.devices = append(w.devices, quiet[c][turn])
		}
	}
	w.devices = append(w.devices, silent...)
}

func (w *worklist) next() (string, bool) {
	if len(w.devices) == 0 {
		return "", false
	}
	d := w.devices[0]
	w.devices = w.devices[1:]
	return d, true
}
