package state

import "github.com/holdline/holdline/fsm/fsmpb"

// Requester is who waits for the answer to a command.
type Requester struct {
	Session *fsmpb.Session // nil: it is over
	Ordinal uint64
	Invoke  uint32
	SentMS  int64 // when; 0: not known
}

// RequesterOf is who waits for a monitor, or for a registration of a router.
func (t *Txn) RequesterOf(w interface {
	GetSession() uint64
	GetOrdinal() uint64
	GetInvoke() uint32
}) Requester {
	return Requester{Session: t.Sessions.At(w.GetSession()), Ordinal: w.GetOrdinal(), Invoke: w.GetInvoke()}
}

// Reply answers a command, unless its session is over.
func (t *Txn) Reply(a Requester, r *fsmpb.Reply) {
	if s := a.Session; s != nil {
		r.Session, r.Attachment, r.Ordinal, r.Invoke = s.Id, s.Attachment, a.Ordinal, a.Invoke
		t.Emit(&fsmpb.Record{Switch: s.Switch, Kind: &fsmpb.Record_Reply{Reply: r}})
	}
}

// Succeed answers a command that took effect on the object id.
func (t *Txn) Succeed(a Requester, id uint64) Result {
	t.Reply(a, new(fsmpb.Reply))
	return Result{ID: id}
}

// Fail answers a command with a CSTAErrorCode.
func (t *Txn) Fail(a Requester, category, value string) Result {
	t.Reply(a, &fsmpb.Reply{Category: category, Value: value})
	return Result{}
}
