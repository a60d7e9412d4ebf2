package oracle

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"sync"
	"time"
)

// Oracle compares the events of one switch with those of its clients.
type Oracle struct {
	// Replay is how long before its last event a client may have received one that is replayed.
	Replay time.Duration
	// ReusedIDs says that the switch gives the ID of a call that is over to another one.
	ReusedIDs bool

	mu      sync.Mutex
	sent    map[string][]sentEvent // by device
	streams map[[2]string]*stream
	last    map[string]time.Time // when each client last received an event
	// The call IDs seen since the last check, in both directions.
	clientID, switchID map[string]string
	result             Result
}

// Result is what happened between two checks.
type Result struct {
	Compared int // events that equal the switch's
	Secrets  int // those that had their secret value
	Problems []string
}

// stream is one client's monitor of one device.
type stream struct {
	connection int
	// next are the indexes, ascending, that the next event may have among the device's. Identical
	// events make that ambiguous. Nil: any.
	next    []int
	reached map[int]time.Time // when each event was last received
}

// Sent notes an event that is due on a device's monitors, before any client can have it. It keeps body.
func (o *Oracle) Sent(device string, body []byte) {
	e := sentEvent{time.Now(), sync.OnceValue(func() event { return parse(body) })}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.sent == nil {
		o.sent = make(map[string][]sentEvent)
	}
	o.sent[device] = append(o.sent[device], e)
}

// Client adds a client that monitors devices, and returns the function that takes its events.
func (o *Oracle) Client(name string, devices []string) func(device string, connection int, body []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.streams == nil {
		o.streams, o.last = make(map[[2]string]*stream), make(map[string]time.Time)
		o.clientID, o.switchID = make(map[string]string), make(map[string]string)
	}
	for _, device := range devices {
		o.streams[[2]string{name, device}] = &stream{reached: make(map[int]time.Time)}
	}
	var connected int
	var replayFrom time.Time
	return func(device string, connection int, body []byte) {
		e := parse(body)
		o.mu.Lock()
		defer o.mu.Unlock()
		if connection != connected {
			// A connection that was lost during its replay does not shorten the next one.
			if connected = connection; o.last[name].Sub(replayFrom) > 2*o.Replay {
				replayFrom = o.last[name].Add(-o.Replay)
			}
		}
		s := o.streams[[2]string{name, device}]
		if s.connection != connection {
			s.connection = connection
			s.rewind(replayFrom)
		}
		o.last[name] = e.at
		o.receive(name+" on "+device, s, o.sent[device], e)
	}
}

// rewind allows a replay of the events that were received since a time.
func (s *stream) rewind(since time.Time) {
	for len(s.next) > 0 && s.next[0] > 0 && !s.reached[s.next[0]-1].Before(since) {
		s.next = slices.Insert(s.next, 0, s.next[0]-1)
	}
}

func (o *Oracle) receive(who string, s *stream, sent []sentEvent, e event) {
	from := s.next
	if from == nil {
		from = indexes(0, len(sent))
	}
	var next []int
	for _, i := range from {
		if i < len(sent) && e.equals(sent[i].get()) {
			next, s.reached[i] = append(next, i+1), e.at
		}
	}
	if next == nil {
		due := "nothing"
		if i := from[len(from)-1]; i < len(sent) {
			due = fmt.Sprint(sent[i].at.Format(clock), " ", sent[i].get().calls, " ", sent[i].get().text)
		}
		o.problem("%s: an event was lost, duplicated or altered\n  received: %s %v %s\n  due:      %s", who, e.at.Format(clock), e.calls, e.text, due)
	} else {
		o.result.Compared++
		if e.secrets != "" {
			o.result.Secrets++
		}
	}
	if s.next = next; len(next) == 1 {
		for i, id := range sent[next[0]-1].get().calls {
			o.pair(who, id, e.calls[i])
		}
	}
}

const clock = "04:05.000"

// indexes lists from to to, both included.
func indexes(from, to int) (all []int) {
	for i := from; i <= to; i++ {
		all = append(all, i)
	}
	return all
}

// pair checks that a call has one ID for clients, and that no other call has it.
func (o *Oracle) pair(who, atSwitch, atClient string) {
	if was, ok := o.switchID[atClient]; ok && was != atSwitch {
		o.problem("%s: call ID %s stands for the switch's calls %s and %s", who, atClient, was, atSwitch)
	}
	if was, ok := o.clientID[atSwitch]; ok && was != atClient && !o.ReusedIDs {
		o.problem("%s: the switch's call %s has the IDs %s and %s at %s", who, atSwitch, was, atClient, time.Now().Format(clock))
	}
	o.switchID[atClient], o.clientID[atSwitch] = atSwitch, atClient
}

const maxProblems = 20

func (o *Oracle) problem(format string, args ...any) {
	if len(o.result.Problems) < maxProblems {
		o.result.Problems = append(o.result.Problems, fmt.Sprintf(format, args...))
	}
}

// Check returns what happened since the last check. Events that were sent before due must have
// arrived. The comparison starts again from there, so a caller that expects a gap ignores the result.
func (o *Oracle) Check(due time.Time) Result {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, key := range slices.SortedFunc(maps.Keys(o.streams), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		s, sent := o.streams[key], o.sent[key[1]]
		n := sort.Search(len(sent), func(i int) bool { return !sent[i].at.Before(due) })
		if s.next != nil && s.next[len(s.next)-1] >= n {
			s.next = slices.DeleteFunc(s.next, func(i int) bool { return i < n })
			continue
		}
		if s.next != nil {
			e := sent[s.next[len(s.next)-1]]
			o.problem("%s on %s: an event has not arrived: %s %v %s", key[0], key[1], e.at.Format(clock), e.get().calls, e.get().text)
		}
		s.next = indexes(n, len(sent))
	}
	result := o.result
	o.result = Result{}
	clear(o.clientID)
	clear(o.switchID)
	return result
}
