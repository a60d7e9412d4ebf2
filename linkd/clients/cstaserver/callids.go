package cstaserver

import (
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/transport/csta"
)

// With the switch setting call_ids, clients know a call by another ID than its number. Messages are
// translated where they enter and leave, so the rest of the package has only numbers.

// toClient gives a message the clients' call IDs.
func toClient(v *fsm.State, m csta.Message) {
	if v.HasClientCallIDs() {
		cstamap.MapCallIDs(m, func(number string) string {
			call, _ := cstamap.CallID(number)
			return v.ClientCallID(call)
		})
	}
}

// fromClient gives a client's message call numbers, and 0 for an ID that no call can have.
func (c *conn) fromClient(m csta.Message) {
	if c.View().HasClientCallIDs() {
		cstamap.MapCallIDs(m, func(id string) string { return decimal(c.callOf(id)) })
	}
}

// callOf is the number of the call that the client means by an ID; 0 if there can be none.
func (c *conn) callOf(id string) uint64 {
	return c.View().CallOfClient(c.o.Switch, strings.TrimSpace(id))
}

// isAssigned reports whether an ID in the client's private data is one that it has received. Any other
// passes unchanged.
func (c *conn) isAssigned(id string) bool {
	_, known := c.View().SwitchCallID(c.o.Switch, c.callOf(id))
	return known
}

// valuesOf fills in a relayed message's call IDs and secrets for this client.
func (c *conn) valuesOf(m *fsmpb.Verbatim, values relay.Values) relay.Values {
	values.Edition, values.IDs, values.Secrets = c.edition, m.Ids, c.Secrets(m)
	return withClientIDs(c.View(), values)
}

// withClientIDs replaces the call numbers among values.
func withClientIDs(v *fsm.State, values relay.Values) relay.Values {
	if v.HasClientCallIDs() {
		for _, call := range values.IDs {
			values.Calls = append(values.Calls, v.ClientCallID(call))
		}
		values.IDs = nil
	}
	return values
}

// switchOption is a setting of the client's switch as the Raft log has it, or "".
func (c *conn) switchOption(name string) string {
	sw, _ := c.View().Switch(c.o.Switch)
	for _, o := range sw.GetSettings() {
		if o.Name == name {
			return o.Value
		}
	}
	return ""
}
