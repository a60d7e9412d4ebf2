package fsm

import "github.com/holdline/holdline/fsm/fsmpb"

// client applies one command of an attached client. Each is answered by one
// Reply record, now or later, except what a router says in a dialogue: CSTA has
// no answer to that. A Refusal in the Result says that the command was not taken
// in at all; its ID is then the ordinal of the last one that was.
func (t *txn) client(c *fsmpb.ClientCommand) Result {
	s, ok := t.sessions.get(c.Session)
	switch {
	case !ok:
		return refuse("operation", "objectNotKnown", "command of session %d: it is over", c.Session)
	case s.Attachment == 0 || s.Attachment != c.Attachment:
		return refuse("operation", "requestIncompatibleWithObject", "command of session %d: attachment %d is not the present one", c.Session, c.Attachment)
	case c.Ordinal <= s.LastOrdinal:
		return Result{}
	case c.Ordinal != s.LastOrdinal+1:
		r := refuse("operation", "invalidMsgID", "command %d of session %d: number %d is next", c.Ordinal, c.Session, s.LastOrdinal+1)
		r.ID = s.LastOrdinal
		return r
	}
	s = t.sessions.edit(s, func(s *Session) { s.LastOrdinal = c.Ordinal })
	a := asker{session: s, ordinal: c.Ordinal, invoke: c.Invoke, askedMS: c.AskedMs}
	switch b := c.Body.(type) {
	case *fsmpb.ClientCommand_StartMonitor:
		return t.monitors.start(a, b.StartMonitor)
	case *fsmpb.ClientCommand_StopMonitor:
		return t.monitors.stop(a, b.StopMonitor.Xref)
	case *fsmpb.ClientCommand_ChangeFilter:
		return t.monitors.changeFilter(a, b.ChangeFilter)
	case *fsmpb.ClientCommand_Request:
		return t.intents.request(a, b.Request)
	case *fsmpb.ClientCommand_RegisterRouter:
		return t.routers.register(a, b.RegisterRouter.Device)
	case *fsmpb.ClientCommand_CancelRouter:
		return t.routers.cancel(a, b.CancelRouter.Registration)
	case *fsmpb.ClientCommand_SetCallData:
		if t.level >= LevelCisco {
			t.ownEvent = true
			defer func() { t.ownEvent = false }()
			return t.calls.setData(a, b.SetCallData)
		}
	case *fsmpb.ClientCommand_RouteAnswer:
		// Its number was taken in, whatever comes of it: a late answer is no
		// fault of the attachment.
		if r := t.routes.answer(s, b.RouteAnswer); r.Err == nil {
			return r
		}
		t.counters.Refused++
		return Result{}
	}
	return t.fail(a, "operation", "serviceNotSupported")
}

// asker is who waits for the answer to a command.
type asker struct {
	session *Session // nil: it is over
	ordinal uint64
	invoke  uint32
	askedMS int64 // when; 0: not known
}

// askerOf is who waits for a monitor, or for a registration of a router.
func (t *txn) askerOf(w interface {
	GetSession() uint64
	GetOrdinal() uint64
	GetInvoke() uint32
}) asker {
	return asker{session: t.sessions.at(w.GetSession()), ordinal: w.GetOrdinal(), invoke: w.GetInvoke()}
}

// answer answers a command, unless its session is over.
func (t *txn) answer(a asker, r *fsmpb.Reply) {
	if s := a.session; s != nil {
		r.Session, r.Attachment, r.Ordinal, r.Invoke = s.Id, s.Attachment, a.ordinal, a.invoke
		t.emit(&Record{Switch: s.Switch, Kind: &fsmpb.Record_Reply{Reply: r}})
	}
}

// done answers a command that took effect on the object id.
func (t *txn) done(a asker, id uint64) Result {
	t.answer(a, new(fsmpb.Reply))
	return Result{ID: id}
}

// fail answers a command with a CSTAErrorCode.
func (t *txn) fail(a asker, category, value string) Result {
	t.answer(a, &fsmpb.Reply{Category: category, Value: value})
	return Result{}
}

// driven tells whether a switch has a link that is up.
func (t links) driven(sw string) bool {
	s := t.switches.at(sw)
	return s.GetEpoch() != 0 && s.GetLinkUp()
}

// usable tells whether requests can reach the switch: a link is claimed, and by
// the leader of the present term. An earlier leader's epoch is about to end.
func (t links) usable(sw string) bool {
	l, ok := t.get(t.switches.at(sw).GetLink())
	return t.driven(sw) && ok && l.Term >= t.term
}
