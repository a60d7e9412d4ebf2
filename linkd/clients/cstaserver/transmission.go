package cstaserver

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
)

// A transmission of call records gets a new cross reference on each link. The client keeps its first.

// transmissions lists the client's transmissions that the switch has accepted.
func (c *conn) transmissions() (all []*setup) {
	for _, s := range c.relay.setups {
		if s.started && s.kind.Ref == relay.RecordsRef {
			all = append(all, s)
		}
	}
	return all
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
	all := c.transmissions()
	if values = c.valuesOf(v, relay.Values{}); len(all) == 0 {
		return v.Text, values, true
	}
	m := cutRef(v.Text, values)
	ref := relay.HandleOf(m.Handles, relay.RecordsRef)
	if ref == "" {
		return v.Text, values, true
	}
	for _, t := range all {
		if t.now == ref {
			if m.Name == relay.StopRecords {
				c.dropSetups(func(o *setup) bool { return o == t })
			}
			return m.Text, relay.Values{Edition: c.edition, Calls: m.Calls, Registration: t.ref}, true
		}
	}
	if c.relay.forgotten != nil {
		return v.Text, values, true // it may be of a transmission beyond the limit
	}
	if m.Name != relay.StopRecords {
		c.stopSuperseded(ref)
	}
	return nil, values, false
}

// stopSuperseded ends a transmission at the switch, unless it is one of the client's present ones.
func (c *conn) stopSuperseded(ref string) {
	if ref == "" || slices.ContainsFunc(c.transmissions(), func(t *setup) bool { return t.now == ref }) {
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
	for _, t := range c.transmissions() {
		if t.ref == relay.HandleOf(m.Handles, relay.RecordsRef) {
			if body, err := relay.Body(m.Text, &relay.Values{Edition: c.edition, Calls: m.Calls, Registration: t.now}); err == nil {
				in.body = body
			}
		}
	}
	return in
}
