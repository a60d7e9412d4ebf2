package amilink

import (
	"cmp"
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
		_, _ = h.Write([]byte(x.Key + x.Value + "\n"))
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
	l := lists{wrapUp: c.own.WrapUp}
	var failed error
	for _, q := range []struct {
		action ami.Action
		into   *[]*ami.Message
		must   bool // else an Asterisk may lack the module
	}{
		{ami.NewAction("DeviceStateList"), &l.devices, false},
		{ami.NewAction("QueueStatus"), &l.queues, false},
		{ami.NewAction("Status", "Variables", listedVariables(c.own), "AllVariables", "false"), &l.channels, true},
		{ami.NewAction("BridgeList"), &l.bridges, false},
	} {
		if !whole && q.into != &l.queues {
			continue
		}
		err := c.ask(q.action, func(a ami.Answer, err error) {
			*q.into = a.Rows
			switch {
			case err == nil:
			case q.must || !whole || !errors.Is(err, ami.ErrRefused):
				failed = cmp.Or(failed, err)
			default:
				c.log.Info("Asterisk rejected an AMI list action: that state is unknown until an event reports it", "list", q.action.Name, "error", err)
			}
		})
		if err != nil {
			c.InTurn(func() { done(l, err) })
			return
		}
	}
	if err := c.fence(func(err error) {
		done(l, cmp.Or(failed, err))
	}); err != nil {
		c.InTurn(func() { done(l, err) })
	}
}
