package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A queue member need not use its DN's phone: it can answer on a mobile or at another desk.

// isUnavailable reports whether no queue can call the agent at a device.
func isUnavailable(d *fsmpb.Device) bool {
	return !callmodel.QueuesCanCall(d.Queues, d.Service == fsmpb.ServiceState_SERVICE_OUT || d.WasOut)
}

// creditMember names the agent for which a device has answered, before or after the queue connects its
// caller. agent may be empty.
func (r record) creditMember(device, agent string) {
	if r.s.Level < state.LevelQueueMembers || !state.ValidName(agent) {
		return
	}
	answered := func(v *fsmpb.Visit) bool { return v.Talking && v.AnsweredBy == device }
	old := r.party(device)
	if old == nil || !slices.ContainsFunc(r.Visits, runs) {
		return
	}
	r.editVisits(answered, func(v *fsmpb.Visit) { v.Agent = agent })
	if r.Agent == old.Agent && old.State != fsmpb.ConnectionState_ALERTING { // the call keeps the first agent that it has reached
		r.Agent = agent
	}
	p := proto.CloneOf(old)
	p.Agent = agent
	r.Parties = slices.Clone(r.Parties)
	r.Parties[slices.Index(r.Parties, old)] = p
}
