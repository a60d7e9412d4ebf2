package cstaserver

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/internal/relay"
	"google.golang.org/protobuf/proto"
)

// A transmission of call records ends with its association at the switch. Clients expect it to last as
// long as their own connection, so the connection repeats the request on each new link and keeps the
// client's cross reference. If that fails, the client receives StopCDRTransmission.

type transmission struct {
	request *fsmpb.Request
	body    []byte

	ref     string // the client's cdrCrossRefID; empty until the first response
	now     string // the switch's
	pending bool   // a request waits for its response
	lost    bool   // the link has changed since that request, or since the last response
}

// noteTransmission follows a relayed request that starts or stops a transmission.
func (c *conn) noteTransmission(asked *clients.Request, r *fsmpb.Request, body []byte) {
	switch ref := relay.HandleOf(r.Relay.Handles, relay.RecordsRef); {
	case asked.Name == relay.StartRecords && len(c.relay.transmissions) < maxRegisters:
		t := &transmission{request: proto.CloneOf(r), body: body, pending: true}
		asked.Asked, c.relay.transmissions = t, append(c.relay.transmissions, t)
	case asked.Name == relay.StopRecords:
		c.endTransmissions(func(t *transmission) bool { return t.ref != "" && t.now == ref })
	}
}

func (c *conn) endTransmissions(which func(*transmission) bool) {
	c.relay.transmissions = slices.DeleteFunc(c.relay.transmissions, which)
}

// restartTransmissions follows a change of the link.
func (c *conn) restartTransmissions() {
	for _, t := range slices.Clone(c.relay.transmissions) {
		t.lost = true
		c.restart(t)
	}
}

// restart repeats a transmission's request if there is a link.
func (c *conn) restart(t *transmission) {
	if sw, _ := c.View().Switch(c.o.Switch); t.pending || !sw.GetLinkUp() {
		return
	}
	t.pending, t.lost = true, false
	c.Session.Relay(clients.Command{
		Request: clients.Request{Name: relay.StartRecords, Asked: t},
		Ask:     &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_Request{Request: proto.CloneOf(t.request)}},
	}, t.body)
}

// restartEnded takes the outcome of a request to start a transmission; k is nil if it was never
// committed. It reports whether that was a restart, whose response the client does not expect.
func (c *conn) restartEnded(r clients.Request, k *fsmpb.Reply) bool {
	t, ok := r.Asked.(*transmission)
	if !ok {
		return false
	}
	restarted, ref := t.ref != "", ""
	if v := k.GetDone().GetVerbatim(); v != nil && k.Category == "" {
		ref = relay.HandleOf(cutRef(v.Text, c.valuesOf(v, relay.Values{})).Handles, relay.RecordsRef)
	}
	switch t.pending = false; {
	case !slices.Contains(c.relay.transmissions, t): // the client has stopped it
		c.stopSuperseded(ref)
	case ref != "":
		if t.now, t.lost = ref, false; !restarted {
			t.ref = ref
		}
	case restarted && t.lost:
		c.restart(t)
	default:
		if c.endTransmissions(func(o *transmission) bool { return o == t }); restarted {
			_ = c.putTemplate(c.nextInvoke(), c.relay.writer.Notice(relay.StopRecords, relay.RecordsRef), relay.Values{Edition: c.edition, Registration: t.ref})
		}
	}
	return restarted
}

// cutRef makes a template of a message with a placeholder for its cdrCrossRefID. It is empty if the
// message is damaged.
func cutRef(template []byte, values relay.Values) relay.Message {
	body, _ := relay.Body(template, &values)
	m, _ := (&relay.Cutter{Handle: relay.RecordsRef}).Cut(body, relay.KeepSecrets)
	return m
}

// withClientRef prepares a request of the switch for the client. It reports false for a report of a
// transmission that a later start has replaced.
func (c *conn) withClientRef(v *fsmpb.Verbatim) (template []byte, values relay.Values, wanted bool) {
	if values = c.valuesOf(v, relay.Values{}); len(c.relay.transmissions) == 0 {
		return v.Text, values, true
	}
	m := cutRef(v.Text, values)
	ref := relay.HandleOf(m.Handles, relay.RecordsRef)
	if ref == "" {
		return v.Text, values, true
	}
	for _, t := range c.relay.transmissions {
		if t.now == ref {
			if m.Name == relay.StopRecords {
				c.endTransmissions(func(o *transmission) bool { return o == t })
			}
			return m.Text, relay.Values{Edition: c.edition, Calls: m.Calls, Registration: t.ref}, true
		}
	}
	if all := c.relay.transmissions; len(all) == maxRegisters || !slices.ContainsFunc(all, func(t *transmission) bool { return t.ref != "" }) {
		return v.Text, values, true // a transmission beyond the limit, or of the session's previous connection
	}
	if m.Name != relay.StopRecords {
		c.stopSuperseded(ref)
	}
	return nil, values, false
}

// stopSuperseded ends a transmission at the switch, unless it is one of the client's present ones.
func (c *conn) stopSuperseded(ref string) {
	if ref == "" || slices.ContainsFunc(c.relay.transmissions, func(t *transmission) bool { return t.now == ref }) {
		return
	}
	body, err := relay.Body(c.relay.writer.Notice(relay.StopRecords, relay.RecordsRef), &relay.Values{Edition: c.edition, Registration: ref})
	if err != nil {
		return
	}
	if m, err := new(relay.Cutter).Cut(body, relay.KeepSecrets); err == nil {
		c.relayMute(&fsmpb.Relay{Name: m.Name, Edition: uint32(c.edition), Handles: m.Handles}, m.Text)
	}
}

// withSwitchRef gives a client's request the switch's present cdrCrossRefID.
func (c *conn) withSwitchRef(in inbound) inbound {
	if name := in.msg.Name(); name != relay.StopRecords && name != relay.SendRecords {
		return in
	}
	m, _ := (&relay.Cutter{Handle: relay.RecordsRef}).Cut(in.body, relay.KeepSecrets)
	for _, t := range c.relay.transmissions {
		if t.ref != "" && t.ref == relay.HandleOf(m.Handles, relay.RecordsRef) {
			if body, err := relay.Body(m.Text, &relay.Values{Edition: c.edition, Calls: m.Calls, Registration: t.now}); err == nil {
				in.body = body
			}
		}
	}
	return in
}
