package asterisk

import (
	"errors"
	"fmt"
	"hash/fnv"

	"github.com/holdline/holdline/transport/ami"
)

// manager is a connection as a softswitch.PBX.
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

func (manager) EventID(m *ami.Message) string      { return eventID(m) }
func (manager) ChannelID(m *ami.Message) string    { return m.Get("Uniqueid") }
func (manager) IsShared(m *ami.Message) bool       { return handlers[m.Event()] != nil }
func (c manager) Barrier(passed func(error)) error { return c.barrier(passed) }

func (c manager) LoadModel(l lists, span []*ami.Message) *pbxModel {
	l.span = span
	return loadModel(l, c.Model.Directory, c.o.State.Calls)
}

func (c manager) Read(whole bool, done func(lists, error)) {
	q := query{whole: whole}
	if whole {
		q.variables = listedVariables(c.own)
	}
	for range q.actions() {
		c.CountRequest()
	}
	r, err := c.server.lister.request(c.Context(), c.server.client, q)
	if err == nil {
		err = c.barrier(func(err error) {
			if err != nil {
				done(lists{}, err)
				return
			}
			done(c.listsOf(r))
		})
	}
	if err != nil {
		c.WithEventLock(func() { done(lists{}, err) })
	}
}

// listsOf returns the result of a reading, behind a barrier.
func (c manager) listsOf(r *reading) (lists, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for action, err := range r.errors {
		if action == "Status" || !r.whole || !errors.Is(err, ami.ErrRefused) { // Asterisk may lack the others' modules
			return lists{}, err
		}
		c.log.Info("Asterisk rejected an AMI list action: that state is unknown until an event reports it", "list", action, "error", err)
	}
	if r.truncated > 0 {
		c.log.Warn("rows of an AMI list are too long: using only the headers that fit", "rows", r.truncated)
	}
	return lists{
		devices: r.rows["DeviceStateList"], queues: r.rows["QueueStatus"], channels: r.rows["Status"], bridges: r.rows["BridgeList"],
		wrapUp: c.own.WrapUp,
	}, nil
}
