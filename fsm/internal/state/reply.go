package state

import "github.com/holdline/holdline/fsm/fsmpb"

// Requester identifies the client command that a reply belongs to.
type Requester struct {
	Session *fsmpb.Session // nil if it has ended
	Ordinal uint64
	Invoke  uint32
	SentMS  int64  // when the client sent it, or 0
	Keyed   uint64 // the KeyedOutcome that takes the place of a reply, or 0
}

// RequesterOf returns the requester of a pending monitor or route registration.
func (t *Txn) RequesterOf(w interface {
	GetSession() uint64
	GetOrdinal() uint64
	GetInvoke() uint32
}) Requester {
	return Requester{Session: t.Sessions.At(w.GetSession()), Ordinal: w.GetOrdinal(), Invoke: w.GetInvoke()}
}

// Reply emits a command's reply, unless its session has ended.
func (t *Txn) Reply(q Requester, r *fsmpb.Reply) {
	if s := q.Session; s != nil && q.Keyed == 0 {
		r.Session, r.Attachment, r.Ordinal, r.Invoke = s.Id, s.Attachment, q.Ordinal, q.Invoke
		t.Emit(&fsmpb.Record{Switch: s.Switch, Kind: &fsmpb.Record_Reply{Reply: r}})
	}
}

// Succeed replies to a command that took effect on object id.
func (t *Txn) Succeed(q Requester, id uint64) Result {
	t.Reply(q, new(fsmpb.Reply))
	return Result{ID: id}
}

// Fail replies to a command with a CSTAErrorCode.
func (t *Txn) Fail(q Requester, category, value string) Result {
	t.Reply(q, &fsmpb.Reply{Category: category, Value: value})
	return Result{}
}
