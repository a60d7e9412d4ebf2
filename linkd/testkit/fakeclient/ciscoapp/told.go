package ciscoapp

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Report is what a model application saw.
type Report struct {
	Events   uint64        // of calls
	Requests uint64        // made with Ask
	Answers  uint64        // to them
	Openings int           // sessions
	Away     time.Duration // longest time without a session
	Faults   []string      // what an exact reader complains about; bounded
	FaultN   uint64
}

// Report is what was seen so far.
func (a *Application) Report() Report {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := a.report
	r.Faults = slices.Clone(r.Faults)
	return r
}

// Part is a device's part in a call, as the model was told.
type Part struct{ Device, Call, State string }

// Told is everything that the model believes of the devices that the switch tells of.
func (a *Application) Told() (parts []Part) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id, c := range a.calls {
		for device, s := range c.parts {
			if a.devices[device] && s != null {
				parts = append(parts, Part{device, id.String(), s.String()})
			}
		}
	}
	return parts
}

// Data is what came with each call, by call ID and by tag; named variables stand under 82.
func (a *Application) Data() map[string]map[uint16]string {
	a.mu.Lock()
	defer a.mu.Unlock()
	all := map[string]map[uint16]string{}
	for id, c := range a.calls {
		data := maps.Clone(c.data)
		if len(c.named) > 0 {
			data[tagNamedVariable] = fmt.Sprintf("%q", slices.Sorted(slices.Values(c.named)))
		}
		all[id.String()] = data
	}
	return all
}

// Agents are the agents' states by agent, as AGENT_STATE_EVENT numbers them.
func (a *Application) Agents() map[string]uint32 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.agents)
}

// Entry is one event of a call as it was told, and in the how-manieth session.
type Entry struct {
	Event   string
	Call    string
	Subject string // the device that it is about
	Opening int
}

// call is the ID of the call that an event is about; empty if it is about none.
func (m Message) call() string {
	for _, name := range [...]string{"ConnCallID", "PrimaryCallID"} {
		if id, ok := m.Numbers[name]; ok {
			return fmt.Sprint(id)
		}
	}
	return ""
}

// Journal is every event of a call that was told, in order. It is empty without Options.Journal.
func (a *Application) Journal() []Entry {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.journal)
}

// Name is the model's name.
func (a *Application) Name() string { return a.o.Name }

// WaitOpen waits until the nth session is open. In one that hears of all, a peripheral is online, too.
func (a *Application) WaitOpen(ctx context.Context, nth int) error {
	return a.wait(ctx, "a session", func() bool { return a.open() && a.report.Openings >= nth })
}

// WaitNewEvent waits until there is such a session and something happened in a call after since.
func (a *Application) WaitNewEvent(ctx context.Context, since time.Time) error {
	return a.wait(ctx, "a new event", func() bool { return a.open() && a.lastNew.After(since) })
}

func (a *Application) open() bool {
	return a.conn != nil && (a.o.Desktop != "" || slices.Contains(slices.Collect(maps.Values(a.peripherals)), true))
}

func (a *Application) wait(ctx context.Context, what string, ok func() bool) error {
	for {
		a.mu.Lock()
		yes, changed := ok(), a.changed
		a.mu.Unlock()
		if yes {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("%s waits for %s: %w", a.o.Name, what, context.Cause(ctx))
		}
	}
}
