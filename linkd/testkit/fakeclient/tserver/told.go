package tserver

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Report is what was seen so far.
func (t *TServer) Report() Report {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.settleAll()
	r := t.report
	r.Faults = slices.Clone(r.Faults)
	return r
}

// Part is a device's own part in a call, as the model was told.
type Part struct{ Device, Call, State string }

// Told is everything that the model believes: one part for each device and call.
func (t *TServer) Told() []Part {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.settleAll()
	var parts []Part
	for _, d := range slices.Sorted(maps.Keys(t.monitors)) {
		m := t.monitors[d]
		for _, c := range slices.Sorted(maps.Keys(m.parts)) {
			parts = append(parts, Part{Device: d, Call: c, State: m.parts[c]})
		}
	}
	return parts
}

// settleTime after the link came back a replay has come, if one was to come.
const settleTime = 2 * time.Second

// settleAll counts what was repeated on monitors that were quiet since.
func (t *TServer) settleAll() {
	for _, m := range t.monitors {
		if time.Since(m.opened) > settleTime {
			t.found(m.settled())
		}
	}
}

// Refusal is a negative response, with the category and the value of its error.
type Refusal struct{ Category, Value string }

func (r Refusal) Error() string { return "refused: " + r.Value }

func refusalOf(e *element) Refusal {
	if len(e.Children) == 0 {
		return Refusal{}
	}
	return Refusal{e.Children[0].name(), e.Children[0].text()}
}

// Ask has the switch do something, as a desktop does through its T-Server: the children are
// those of a service's element in ECMA-323. It fails without a link, and with a Refusal
// for a negative response.
func (t *TServer) Ask(ctx context.Context, service, children string) error {
	t.mu.Lock()
	l := t.link
	t.mu.Unlock()
	if l == nil {
		return fmt.Errorf("request %s: %s has no link", service, t.o.Name)
	}
	answer := make(chan *element, 1)
	if err := l.request(service, children, func(e *element) { answer <- e }); err != nil {
		return fmt.Errorf("request %s: %w", service, err)
	}
	select {
	case e := <-answer:
		switch e.name() {
		case "CSTAErrorCode":
			return fmt.Errorf("request %s: %w", service, refusalOf(e))
		case "CSTAException": // Avaya's form of a negative response
			return fmt.Errorf("request %s: %w", service, Refusal{Category: e.name()})
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("request %s: %w", service, context.Cause(ctx))
	}
}

// Xrefs are the cross reference IDs by device.
func (t *TServer) Xrefs() map[string]string {
	t.mu.Lock()
	defer t.mu.Unlock()
	x := map[string]string{}
	for d, m := range t.monitors {
		x[d] = m.xref
	}
	return x
}

// WaitReady waits until every device is monitored on an active link.
func (t *TServer) WaitReady(ctx context.Context) error {
	return t.wait(ctx, "every monitor", func() bool { return t.ready })
}

// WaitSynced waits until every monitor has its first snapshot too.
func (t *TServer) WaitSynced(ctx context.Context) error {
	return t.wait(ctx, "every snapshot", func() bool {
		if !t.ready {
			return false
		}
		for _, m := range t.monitors {
			if !m.synced {
				return false
			}
		}
		return true
	})
}

// WaitNewEvent waits until every device is monitored and an event came that is newer than
// since and no repetition.
func (t *TServer) WaitNewEvent(ctx context.Context, since time.Time) error {
	return t.wait(ctx, "a new event", func() bool { return t.ready && t.lastNew.After(since) })
}

func (t *TServer) wait(ctx context.Context, what string, ok func() bool) error {
	for {
		t.mu.Lock()
		yes, changed := ok(), t.changed
		t.mu.Unlock()
		if yes {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("%s waits for %s: %w", t.o.Name, what, context.Cause(ctx))
		}
	}
}

// Past is what was heard last on a device's monitor, in words: what counts as new
// and, where the end of a replay is not clear yet, what may be a repetition.
func (t *TServer) Past(device string) (lines []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m := t.monitors[device]
	if m == nil {
		return nil
	}
	for i := max(0, len(m.past)-40); i < len(m.past); i++ {
		h := m.past[i]
		lines = append(lines, fmt.Sprintf("%s %s call %s subject %s local %s", m.when[i].Format("05.000"), h.event, h.call, h.subject, h.local))
	}
	for _, h := range m.doubt {
		lines = append(lines, fmt.Sprintf("unconfirmed: %s call %s subject %s local %s", h.event, h.call, h.subject, h.local))
	}
	return lines
}

// Name is the model's name.
func (t *TServer) Name() string { return t.o.Name }

// Journal is every call event that was told, in order, by device; repetitions
// included. It is empty without Options.Journal.
func (t *TServer) Journal() map[string][]Entry {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := map[string][]Entry{}
	for d, es := range t.journal {
		out[d] = slices.Clone(es)
	}
	return out
}

// Received counts the call events so far, repetitions included.
func (t *TServer) Received() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.received
}

// EventName is the Entry.Event for a call event's name in a monitor filter, or empty.
func EventName(filter string) string { return eventNames[filter] }

// eventNames are ECMA-323's names by the switch's (its filter bits).
var eventNames = map[string]string{
	"serviceInitiated": "ServiceInitiatedEvent", "originated": "OriginatedEvent", "delivered": "DeliveredEvent", "established": "EstablishedEvent",
	"held": "HeldEvent", "retrieved": "RetrievedEvent", "transferred": "TransferedEvent", "conferenced": "ConferencedEvent",
	"connectionCleared": "ConnectionClearedEvent", "diverted": "DivertedEvent", "queued": "QueuedEvent", "failed": "FailedEvent",
	"networkReached": "NetworkReachedEvent", "digitsGenerated": "DigitsGeneratedEvent", "callInformation": "CallInformationEvent",
}

// Connections is how many links it has used.
func (t *TServer) Connections() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.links
}

// Link returns the address of the link in use, or "", and how many links it has used.
func (t *TServer) Link() (address string, connections int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.link != nil {
		address = t.link.address
	}
	return address, t.links
}
