package sim

import (
	"slices"

	"github.com/holdline/holdline/linkd/drill/tserver"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// replayed is how many events of a device from before an episode a replay may repeat: those of
// the last second, which a client whose connection is reset has not confirmed.
const replayed = 12

// audience lists the monitored devices that a change at the switch sends a call event to.
func (w *world) audience(t model.Transition) (devices []string) {
	if tserver.EventName(t.Event) == "" {
		return nil
	}
	for _, h := range t.Heard {
		if slices.Contains(w.devices, h.Device) {
			devices = append(devices, h.Device)
		}
	}
	return devices
}

// checkEvents compares each monitor's events since the last check with what the switch
// sent. Unless exact, events may have been replaced by those of a resync, and only the
// client's own checks apply. An excused loss is only counted. It reports whether all streams were complete.
func (w *world) checkEvents(exact, excused bool) (whole bool) {
	o := &w.oracle
	if o.received == nil {
		o.received, o.happened = map[string]int{}, map[string][]tserver.Entry{}
	}
	sent := map[string][]tserver.Entry{}
	for _, t := range w.pbx.History(o.seq) {
		for _, device := range w.audience(t) {
			sent[device] = append(sent[device], tserver.Entry{Event: tserver.EventName(t.Event), Subject: t.Device})
		}
	}
	o.seq = w.switchSeq()
	journal := w.client.Journal()
	resynced := false
	whole = true
	for _, device := range w.devices {
		all, start := journal[device], o.received[device]
		for i := range all {
			all[i].Subject = cstaface.Outside(all[i].Subject)
		}
		before := all[max(0, start-replayed):start]
		ok := complete(before, sent[device], all[start:])
		switch whole = whole && ok; {
		case !exact:
		case ok:
			w.count(func(r *Result) { r.Events += len(sent[device]) })
		case excused:
			resynced = true
		default:
			w.fail("events of %s were lost, duplicated or reordered\n  sent:     %v\n  received: %v", device, sent[device], all[start:])
		}
		o.received[device] = len(all)
	}
	if resynced {
		w.count(func(r *Result) { r.Resynced++ })
	}
	return whole
}

// complete reports whether received is all of sent, in order. The only duplicates allowed
// are at the start of a new connection, which may go back to any earlier event, including
// those of before.
func complete(before, sent, received []tserver.Entry) bool {
	stream := slices.Concat(before, sent)
	next := make([]bool, len(stream)+1) // the positions that the client may be at
	next[len(before)] = true
	link := -1
	if len(before) > 0 {
		link = before[len(before)-1].Link
	}
	for _, e := range received {
		if e.Link != link {
			for i := len(stream); i > 0; i-- {
				next[i-1] = next[i-1] || next[i]
			}
		}
		link = e.Link
		for i := len(stream); i > 0; i-- {
			next[i] = next[i-1] && stream[i-1].Event == e.Event && stream[i-1].Subject == e.Subject
		}
		next[0] = false
	}
	return next[len(stream)]
}
