package linktest

import (
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Phones is a rig whose clients ask for what happens.
type Phones struct{ *Rig }

// CallAt is the call of a device in a state; 0 if it has none.
func (p Phones) CallAt(device, state string) uint64 {
	p.T.Helper()
	synctest.Wait()
	d, _ := p.State().Device("sw", device)
	for _, id := range d.Calls {
		c, _ := p.State().Call(id)
		for _, x := range c.Connections {
			if x.Device == device && StateNames[x.State] == state {
				return id
			}
		}
	}
	return 0
}

// Ask asks for a service about a device's call in one state, or in two, and wants it
// to be done.
func (p Phones) Ask(s fsmpb.Service, device, first, second, to string) *fsmpb.RequestDone {
	p.T.Helper()
	q := &fsmpb.Request{Service: s, Destination: to, First: &fsmpb.Conn{Call: p.CallAt(device, first), Device: device}}
	if second != "" {
		q.Second = &fsmpb.Conn{Call: p.CallAt(device, second), Device: device}
	}
	r := p.Reply(p.Request(q), 5*time.Second)
	if r.Category != "" || r.GetDone().GetResult() != fsmpb.OutcomeResult_DONE {
		p.T.Errorf("%v at %s: %v", s, device, r)
	}
	p.Settle()
	return r.GetDone()
}

// Settle lets a phone be picked up by an application, and compares.
func (p Phones) Settle() {
	p.T.Helper()
	time.Sleep(6 * time.Second)
	p.CompareXsi()
}

// Call requests MakeCall.
func (p Phones) Call(from, to string) *fsmpb.RequestDone {
	p.T.Helper()
	r := p.Reply(p.Request(MakeCall(from, to)), 5*time.Second)
	if r.GetDone().GetConnection().GetDevice() != from {
		p.T.Errorf("call from %s: %v", from, r)
	}
	p.Settle()
	return r.GetDone()
}

// Parties are the devices in a call.
func (p Phones) Parties(call uint64) string {
	synctest.Wait()
	c, _ := p.State().Call(call)
	var list []string
	for _, x := range c.GetConnections() {
		list = append(list, x.Device+" "+StateNames[x.State])
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

// Want checks a call's parties.
func (p Phones) Want(call uint64, parties string) {
	p.T.Helper()
	if got := p.Parties(call); got != parties {
		p.T.Errorf("call %d: %q, want %q", call, got, parties)
	}
}
