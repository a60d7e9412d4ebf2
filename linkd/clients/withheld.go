package clients

import (
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// The call model may identify a party that withholds its number. Only that party's own monitors get
// its ID. To others it is restricted, and its connection has a pseudonym that they can use in requests.

// mask hides the withheld parties of one call from one viewer.
type mask struct {
	withheld []string
	sees     func(device string) bool
}

// Pseudonym names the connection of a call's i-th withheld party.
func Pseudonym(i int) string {
	if i == 0 {
		return "withheld"
	}
	return "withheld" + strconv.Itoa(i+1)
}

func (m mask) hides(device string) bool {
	return slices.Contains(m.withheld, device) && !m.sees(device)
}

func (m mask) devices(all ...*string) {
	for _, device := range all {
		if m.hides(*device) {
			*device = Pseudonym(slices.Index(m.withheld, *device))
		}
	}
}

func (m mask) parties(all ...**fsmpb.Party) {
	for _, p := range all {
		if m.hides((*p).GetId()) {
			*p = &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
		}
	}
}

func (m mask) list(connections []*fsmpb.NewConnection) {
	for _, x := range connections {
		m.devices(&x.Device, &x.OldDevice)
		m.parties(&x.Endpoint)
	}
}

// seenBy returns the devices whose IDs a monitor gets anyway. One on everything covers the switch's own.
func (c *Conn) seenBy(m *Monitor) func(string) bool {
	return func(device string) bool {
		if !m.Everything() {
			return device == m.Device
		}
		_, ok := c.View().Device(c.l.place.Switch, device)
		return ok
	}
}

// monitored reports whether one of the session's monitors gets a device's ID.
func (c *Conn) monitored(device string) bool {
	all := c.Session.monitors.byDevice
	return len(all[device]) > 0 || len(all[""]) > 0 && c.seenBy(all[""][0])(device)
}

// masked returns a record as a monitor may see it.
func (c *Conn) masked(r *fsm.Record, to *Monitor) *fsm.Record {
	if len(r.GetCall().GetWithheld()) == 0 {
		return r
	}
	m := mask{r.GetCall().Withheld, c.seenBy(to)}
	if !slices.ContainsFunc(m.withheld, m.hides) {
		return r
	}
	r = proto.CloneOf(r)
	k := r.GetCall()
	k.Private = nil // it is opaque, and may be from the withheld party's copy
	m.devices(&k.Device, &k.SecondaryDevice)
	m.parties(&k.Subject, &k.Calling, &k.Called, &k.LastRedirection, &k.NewDestination, &k.Other, &k.NetworkCalling, &k.Originating)
	if x := k.Context; x != nil {
		m.parties(&x.Calling, &x.Called)
	}
	m.list(k.Connections)
	for _, h := range k.Heard {
		m.devices(&h.Device)
	}
	return r
}

// sendMasked passes a record to the dialect, as each monitor may see it.
func (c *Conn) sendMasked(r *fsm.Record, to []Hearer) (n int) {
	if len(r.GetCall().GetWithheld()) == 0 {
		return c.dialect.Tell(r, to)
	}
	for i, h := range to {
		n += c.dialect.Tell(c.masked(r, h.Monitor), to[i:i+1])
	}
	return n
}

// Shown returns a call as a monitor may see it, or with a nil monitor as the session may. Its Calling
// still identifies the caller's connection: send fsm.CallingOf instead.
func (c *Conn) Shown(call *fsm.Call, to *Monitor) *fsm.Call {
	m := mask{withheldIn(call), c.monitored}
	if len(m.withheld) == 0 {
		return call
	}
	if to != nil {
		m.sees = c.seenBy(to)
	}
	call = proto.CloneOf(call)
	if slices.Contains(m.withheld, call.Calling.GetId()) {
		call.Withheld = true
		m.devices(&call.Calling.Id)
	}
	m.parties(&call.Called, &call.LastRedirection)
	for _, x := range call.Connections {
		m.devices(&x.Device)
	}
	return call
}

// withheldIn lists a call's withheld parties, and its caller while that is not known yet.
func withheldIn(call *fsm.Call) []string {
	if len(call.GetDeferred()) > 0 && call.Calling.GetId() != "" {
		return append(slices.Clip(call.WithheldParties), call.Calling.Id)
	}
	return call.GetWithheldParties()
}

// maskedReply returns a reply as the session may see it.
func (c *Conn) maskedReply(k *fsmpb.Reply) *fsmpb.Reply {
	if k.GetDone().GetConnection() == nil {
		return k
	}
	call, _ := c.View().Call(k.GetDone().Connection.Call)
	m := mask{call.GetWithheldParties(), func(device string) bool { return device == k.GetDone().Request.GetFirst().GetDevice() }}
	if len(m.withheld) == 0 {
		return k
	}
	masked := proto.CloneOf(k)
	m.devices(&masked.GetDone().Connection.Device)
	m.list(masked.GetDone().Connections)
	return masked
}

// unmask replaces the pseudonyms in a client's command.
func (c *Conn) unmask(ask *fsmpb.ClientCommand) {
	for _, x := range []*fsmpb.Conn{ask.GetRequest().GetFirst(), ask.GetRequest().GetSecond(), ask.GetSetCallData().GetConnection()} {
		if x == nil {
			continue
		}
		call, _ := c.View().Call(x.Call)
		for i, device := range withheldIn(call) {
			if x.Device == Pseudonym(i) {
				x.Device = device
			}
		}
	}
}
