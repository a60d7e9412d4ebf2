package ciscoapp

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// request is one that waits for its answer.
type request struct {
	name   string
	owed   bool   // it outlives its session: the server must say what came of it
	came   string // the answer that it has
	within int    // the session in which that came
	answer func(Message)
}

// send sends a request; answer is called with the lock held. It is itself called so.
func (a *Application) send(m Message, answer func(Message)) {
	_ = a.ask(m, &request{name: m.Name, answer: answer})
}

// ask is called with the lock held.
func (a *Application) ask(m Message, r *request) error {
	if a.conn == nil {
		return errors.New("no session is open")
	}
	if m.Numbers == nil {
		m.Numbers = map[string]uint32{}
	}
	a.invoke++
	m.Numbers["InvokeID"] = a.invoke
	frame, err := m.encode(a.o.Version)
	if err != nil {
		return err
	}
	a.waiting[a.invoke] = r
	if r.owed {
		a.report.Requests++
	}
	_, _ = a.conn.Write(frame) // the reader finds out when the connection is gone
	return nil
}

// Ask sends a request, whose InvokeID it sets, and waits for the answer: over a failover too.
func (a *Application) Ask(ctx context.Context, m Message) (Message, error) {
	answer := make(chan Message, 1)
	a.mu.Lock()
	err := a.ask(m, &request{name: m.Name, owed: true, answer: func(m Message) { answer <- m }})
	a.mu.Unlock()
	if err != nil {
		return Message{}, fmt.Errorf("%s requests %s: %w", a.o.Name, m.Name, err)
	}
	select {
	case m := <-answer:
		return m, nil
	case <-ctx.Done():
		return Message{}, fmt.Errorf("%s waits for the response to %s: %w", a.o.Name, m.Name, context.Cause(ctx))
	}
}

// connections are the fields that name a call in requests, and the floating field of each.
var connections = map[string]uint16{"Conn": tagConnection, "ActiveConn": 50, "OtherConn": 52, "HeldConn": 53}

// Control asks for something on a device's call: "HOLD_CALL_REQ", say.
func (a *Application) Control(ctx context.Context, name, device string) (Message, error) {
	m := Message{Name: name, Numbers: map[string]uint32{}, Floating: []Field{Text(tagInstrument, device)}}
	a.mu.Lock()
	for id, c := range a.calls {
		if c.parts[device] == null {
			continue
		}
		m.Numbers["PeripheralID"] = c.peripheral
		for _, f := range known().byName[name].fixed {
			prefix, isCall := strings.CutSuffix(f.name, "CallID")
			if tag, ok := connections[prefix]; ok && isCall {
				m.Numbers[f.name], m.Numbers[prefix+"DevIDType"] = id.call, id.kind
				m.Floating = append(m.Floating, Text(tag, id.device))
			}
		}
		break
	}
	a.mu.Unlock()
	if len(m.Floating) == 1 {
		return Message{}, fmt.Errorf("%s requests %s: %s has no call", a.o.Name, name, device)
	}
	return a.Ask(ctx, m)
}

// answered takes an answer: each request has exactly one.
func (a *Application) answered(m Message) {
	invoke := m.Numbers["InvokeID"]
	r := a.waiting[invoke]
	switch {
	case r == nil:
		a.fault("%s responds to request %d, which is not pending", m.Name, invoke)
		return
	case (r.came == m.Name || r.came == "FAILURE_CONF") && r.within < a.report.Openings: // nobody knew that it had arrived, or what came of it
		delete(a.waiting, invoke)
		return
	case r.came != "":
		a.fault("%s responds to request %d, which already had the response %s", m.Name, invoke, r.came)
		return
	}
	if m.Name != strings.TrimSuffix(r.name, "_REQ")+"_CONF" && m.Name != "FAILURE_CONF" && m.Name != "CONTROL_FAILURE_CONF" {
		a.fault("%s is not a valid response to %s", m.Name, r.name)
	}
	if r.came, r.within = m.Name, a.report.Openings; r.owed {
		a.report.Answers++
	} else {
		delete(a.waiting, invoke)
	}
	r.answer(m)
}

// forget drops what is answered in its session or never, and answers that won't come again.
func (a *Application) forget() {
	for invoke, r := range a.waiting {
		if !r.owed || r.came != "" && r.within < a.report.Openings {
			delete(a.waiting, invoke)
		}
	}
}
