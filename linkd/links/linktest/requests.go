package linktest

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Request is a client's request; the intent's ID is returned.
func (r *Rig) Request(q *fsmpb.Request) uint64 {
	r.T.Helper()
	res := r.Client(&fsmpb.ClientCommand{Invoke: 1, Body: &fsmpb.ClientCommand_Request{Request: q}})
	if res.Err != nil {
		r.T.Fatal(res.Err)
	}
	return res.ID
}

// Reply waits for the answer to an intent.
func (r *Rig) Reply(intent uint64, limit time.Duration) *fsmpb.Reply {
	r.T.Helper()
	var reply *fsmpb.Reply
	r.Await(limit, "the answer to an intent", func(v *fsm.State) bool {
		_ = v.Feed().After(fsm.Position{}, func(rec *fsm.Record) bool {
			if p := rec.GetReply(); p.GetDone() != nil && p.GetDone().Intent == intent {
				reply = p
			}
			return true
		})
		return reply != nil
	})
	return reply
}

// Asked is how often the switch was asked for a service, and carried it out.
func (r *Rig) Asked(service string) (asked, done int) {
	for _, q := range r.Sim.Requests() {
		if q.Service == service {
			asked++
			if q.Executed {
				done++
			}
		}
	}
	return asked, done
}

// MakeCall returns such a request.
func MakeCall(from, to string) *fsmpb.Request {
	return &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: from, Destination: to}
}
