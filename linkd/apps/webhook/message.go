package webhook

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
)

// message is one HTTP request.
type message struct {
	id      string
	body    []byte
	newCall []byte // for Zammad: the body that makes the message's call known
}

// events returns what the receiver gets for a journal entry.
func (o *Options) events(v *fsm.State, x *fsmpb.JournalEntry, e *fsmpb.JournalEvent) []*appevent.Event {
	viewer := appevent.Viewer{Switch: o.Switch, Rights: o.DNs}
	at := appevent.Cursor{Origin: appevent.Origin(v, o.Switch, x.Epoch), Number: x.Number}
	return slices.DeleteFunc(viewer.Events(v, at, e), func(e *appevent.Event) bool { return !o.wants(e) })
}

// overflow returns the reset for the events that were dropped up to a number, if the format has one.
func (o *Options) overflow(v *fsm.State, floor uint64) []*appevent.Event {
	j, _ := v.Journal(o.Switch)
	at := appevent.Cursor{Origin: appevent.Origin(v, o.Switch, j.Epoch), Number: floor}
	e := &appevent.Event{ID: at.String() + "-lost", Type: appevent.Reset, Time: appevent.Time(v.WallMS(v.TimeMS())), Switch: o.Switch, Reason: appevent.ReasonOverflow}
	if !o.wants(e) {
		return nil
	}
	return []*appevent.Event{e}
}

func (o *Options) wants(e *appevent.Event) bool {
	if o.Format == zammad {
		return zammadType(e) != ""
	}
	return len(o.Events) == 0 || e.Type == appevent.Reset || slices.Contains(o.Events, e.Type)
}

func (o *Options) message(v *fsm.State, e *appevent.Event) message {
	if o.Format == zammad {
		return zammadMessage(v.ClusterID(), e)
	}
	return message{id: e.ID, body: e.JSON()}
}

// subject names an event's lane for an operator.
func subject(e *appevent.Event) string {
	switch {
	case e.Call != nil:
		return "call " + e.Call.ID
	case e.Agent != nil:
		return "the agent at " + e.Agent.DN
	}
	return "switch " + e.Switch
}
