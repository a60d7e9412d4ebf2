package amilink

import (
	"errors"
	"fmt"
	"hash/fnv"

	"github.com/holdline/holdline/transport/ami"
)

// manager is a connection as a graphlink.PBX.
type manager struct{ *Conn }

// eventID is the same on every connection, and no other event's: no two have the same text.
func eventID(m *ami.Message) string {
	h := fnv.New32a()
	for _, x := range m.Headers {
		for _, text := range [...]string{x.Key, x.Value, "\n"} {
			_, _ = h.Write([]byte(text))
		}
	}
	return fmt.Sprintf("%s-%08x", m.Get("Timestamp"), h.Sum32())
}

func (manager) EventID(m *ami.Message) string    { return eventID(m) }
func (manager) ChannelID(m *ami.Message) string  { return m.Get("Uniqueid") }
func (manager) IsShared(m *ami.Message) bool     { return handlers[m.Event()] != nil }
func (c manager) Fence(passed func(error)) error { return c.fence(passed) }

func (c manager) Draw(l lists, span []*ami.Message) *picture {
	l.span = span
	return draw(l, c.Picture.Directory, c.o.State.Parts)
}

func (c manager) Read(whole bool, done func(lists, error)) {
	q := query{whole: whole}
	if whole {
		q.variables = listedVariables(c.own)
	}
	for range q.actions() {
		c.Count()
	}
	r, err := c.server.lister.request(c.Context(), c.server.client, q)
	if err == nil {
		err = c.fence(func(err error) {
			if err != nil {
				done(lists{}, err)
				return
			}
			done(c.listsOf(r))
		})
	}
	if err != nil {
		c.InTurn(func() { done(lists{}, err) })
	}
}

// listsOf returns the result of a reading, behind a fence.
func (c manager) listsOf(r *reading) (lists, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for action, err := range r.errors {
		if action == "Status" || !r.whole || !errors.Is(err, ami.ErrRefused) { // Asterisk may lack the others' modules
			return lists{}, err
		}
		c.log.Info("Asterisk rejected an AMI list action: that state is unknown until an event reports it", "list", action, "error", err)
	}
	return lists{
		devices: r.rows["DeviceStateList"], queues: r.rows["QueueStatus"], channels: r.rows["Status"], bridges: r.rows["BridgeList"],
		wrapUp: c.own.WrapUp,
	}, nil
}
