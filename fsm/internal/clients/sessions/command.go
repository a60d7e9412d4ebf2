package sessions

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Command applies one command of an attached client. Each gets one Reply record, now or later,
// except a router's message in a dialogue, to which CSTA has no response. A Refusal means that the
// command was not accepted at all; Result.ID is then the last accepted ordinal.
func (t *Sessions) Command(c *fsmpb.ClientCommand) state.Result {
	s, ok := t.Sessions.Get(c.Session)
	switch {
	case !ok:
		return state.Refuse("operation", "objectNotKnown", "command of session %d: it is over", c.Session)
	case s.Attachment == 0 || s.Attachment != c.Attachment:
		return state.Refuse("operation", "requestIncompatibleWithObject", "command of session %d: attachment %d is not the present one", c.Session, c.Attachment)
	case c.Ordinal <= s.LastOrdinal:
		return state.Result{}
	case c.Ordinal != s.LastOrdinal+1:
		r := state.Refuse("operation", "invalidMsgID", "command %d of session %d: number %d is next", c.Ordinal, c.Session, s.LastOrdinal+1)
		r.ID = s.LastOrdinal
		return r
	}
	s = t.table.Edit(s, func(s *fsmpb.Session) { s.LastOrdinal = c.Ordinal })
	a := state.Requester{Session: s, Ordinal: c.Ordinal, Invoke: c.Invoke, SentMS: c.AskedMs}
	switch b := c.Body.(type) {
	case *fsmpb.ClientCommand_StartMonitor:
		return t.monitors.start(a, b.StartMonitor)
	case *fsmpb.ClientCommand_StopMonitor:
		return t.monitors.stop(a, b.StopMonitor.Xref)
	case *fsmpb.ClientCommand_ChangeFilter:
		return t.monitors.changeFilter(a, b.ChangeFilter)
	case *fsmpb.ClientCommand_Request:
		return t.intents.Request(a, b.Request)
	case *fsmpb.ClientCommand_RegisterRouter:
		return t.routers.Register(a, b.RegisterRouter.Device)
	case *fsmpb.ClientCommand_CancelRouter:
		return t.routers.Cancel(a, b.CancelRouter.Registration)
	case *fsmpb.ClientCommand_SetCallData:
		if t.Level >= state.LevelCisco {
			return t.intents.SetCallData(a, b.SetCallData)
		}
	case *fsmpb.ClientCommand_RouteAnswer:
		// The ordinal is accepted either way: a late selection is no protocol error.
		if r := t.routes.Answer(s, b.RouteAnswer); r.Err == nil {
			return r
		}
		t.Counters.Refused++
		return state.Result{}
	}
	return t.Fail(a, "operation", "serviceNotSupported")
}
