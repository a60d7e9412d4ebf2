package active

import (
	"iter"
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm"
)

// worklist is a queue of devices. Those with calls come first, and those that the switch ignores come last.
// In between, each waiting client has one device in turn, and so do the devices for which none waits.
type worklist struct{ devices []string }

// turnsAtOnce bounds a list for which clients wait, and thus the wait of a client that comes later.
const turnsAtOnce = 256

// maxRefills lengthens the list where many devices wait, because each refill reads them all.
const maxRefills = 32

// fill takes the wanted devices of seq, if the list is empty.
func (w *worklist) fill(v *fsm.State, seq iter.Seq[*fsm.Device], want func(*fsm.Device) bool) {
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
			n++
			if n > most {
				return
			}
			w.devices = append(w.devices, quiet[c][turn])
		}
	}
	w.devices = append(w.devices, silent...)
}

// next removes the first device.
func (w *worklist) next() (string, bool) {
	if len(w.devices) == 0 {
		return "", false
	}
	d := w.devices[0]
	w.devices = w.devices[1:]
	return d, true
}
