package oracle

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// Stream names a sequence of messages whose order a client may rely on: those of one monitor, one
// agent or one call.
type Stream struct {
	Name string
	Call string // the client's ID of the stream's call; empty if Name alone identifies the stream
	// Restated says that a new connection begins with the present state in this stream, which cannot
	// be told from its events.
	Restated bool
}

// Message is what a client has received, in a form that is equal on two clusters.
type Message struct {
	Stream Stream
	Kind   string          // the type of event
	Text   string          // without IDs and times
	Calls  []string        // the call IDs, in the order of their places in Text
	Times  []time.Duration // durations, and times since the Unix epoch
	// Check is set if an exception to it can exempt the whole message from the comparison.
	Check  promise.Check
	Detail Detail
}

// Detail is a part of a message that Text omits. An exception to its check exempts it from the comparison.
type Detail struct {
	Check promise.Check
	Text  string
}

// CSTAMessage returns the Message for an event of a device's monitor.
func CSTAMessage(device string, body []byte) Message {
	e := parse(body)
	for _, name := range secretElements {
		e.text = strings.ReplaceAll(e.text, "<"+name+"></>", "")
	}
	kind := e.text[:strings.IndexByte(e.text, '>')+1]
	return Message{Stream: Stream{Name: device}, Kind: kind, Text: e.text, Calls: e.calls, Detail: Detail{promise.SameSecrets, e.secrets}}
}

// Transcript holds what one client has received. Its zero value is empty.
type Transcript struct {
	// IDsPerLink means that the switch has other call IDs on each link, so only their presence in a record is compared.
	IDsPerLink bool
	// PerCall means that the switch has several servers, whose events have no common order. Each call is then a
	// stream of its own, and the last message about each agent is compared separately.
	PerCall bool

	mu      sync.Mutex
	streams map[Stream][]receipt // since the last Clear
	order   []Stream             // by first message
	spans   []span
	notices int
	seen    map[string]bool // call IDs; true if the call began before the last Restart

	agents     map[string]string // with PerCall: the last message of each stream without calls
	unobserved map[string]bool   // an application's calls that no DN is in
}

// Add notes a message that has arrived on a connection. Connections have rising numbers.
func (t *Transcript) Add(connection int, m Message) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.seen == nil {
		t.seen, t.streams = map[string]bool{}, map[Stream][]receipt{}
		t.agents = map[string]string{}
	}
	now := time.Now()
	if len(t.spans) == 0 || t.spans[len(t.spans)-1].connection != connection {
		t.spans = append(t.spans, span{connection: connection, first: now})
	}
	t.spans[len(t.spans)-1].last = now
	switch {
	case !t.PerCall || m.Stream.Name == switchStream:
	case len(m.Calls) == 0:
		t.agents[m.Stream.Name] = m.Text
		m.Check = promise.SameAgentHistory
	case m.Stream.Call == "":
		m.Stream.Call = m.Calls[0]
	}
	old := slices.ContainsFunc(m.Calls, func(id string) bool { return t.seen[id] })
	for _, id := range m.Calls {
		if m.Check == "" { // otherwise only one side may have the message
			t.seen[id] = old
		}
	}
	if old {
		return
	}
	if t.streams[m.Stream] == nil {
		t.order = append(t.order, m.Stream)
	}
	received := &message{name: m.Kind, text: m.Text, calls: m.Calls, at: now, times: m.Times, check: m.Check, detail: m.Detail}
	t.streams[m.Stream] = append(t.streams[m.Stream], receipt{message: received, connection: connection, last: now})
}

// excerpt is the part of a Transcript that is compared.
type excerpt struct {
	streams map[Stream][]receipt
	order   []Stream // by first message
}

// compared returns the messages that the terms do not exempt. The caller holds the mutex.
func (t *Transcript) compared(terms *promise.Terms) excerpt {
	x := excerpt{streams: make(map[Stream][]receipt)}
	for _, s := range t.order {
		if kept := withoutExempt(t.streams[s], terms); len(kept) > 0 {
			x.streams[s] = kept
			x.order = append(x.order, s)
		}
	}
	return x
}

func withoutExempt(all []receipt, terms *promise.Terms) []receipt {
	return slices.DeleteFunc(slices.Clone(all), func(m receipt) bool { return m.check != "" && terms.Waives(m.check) })
}

// NoteGap notes that the client has received a report of lost events.
func (t *Transcript) NoteGap() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.notices++
}

// HasGap reports whether the client has received a report of lost events since the last Clear.
func (t *Transcript) HasGap() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.notices > 0
}

// LastReceipt returns the time of the last message.
func (t *Transcript) LastReceipt() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.spans) == 0 {
		return time.Time{}
	}
	return t.spans[len(t.spans)-1].last
}

// Clear discards the messages up to a time, and all reports so far.
func (t *Transcript) Clear(through time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for s, received := range t.streams {
		t.streams[s] = slices.DeleteFunc(slices.Clone(received), func(m receipt) bool { return !m.at.After(through) })
	}
	maps.DeleteFunc(t.streams, func(_ Stream, kept []receipt) bool { return len(kept) == 0 })
	t.order = slices.DeleteFunc(t.order, func(s Stream) bool { return t.streams[s] == nil })
	t.notices = 0
}

// Restart is Clear, and also discards later messages about the calls so far.
func (t *Transcript) Restart() {
	t.Clear(time.Now())
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.agents)
	for id := range t.seen {
		t.seen[id] = true
	}
}
