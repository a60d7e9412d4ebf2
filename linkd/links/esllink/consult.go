package esllink

import (
	"cmp"
	"strconv"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/linkd/links/internal/graphlink"
	"github.com/holdline/holdline/transport/esl"
)

// A consultation is the application att_xfer: one channel holds one call and talks in the other. Calls
// that a phone has on two channels are the phone's to join.

// rights are the variables of a phone by which dialplans restrict and bill its calls.
var rights = []string{"toll_allow", "accountcode", "outbound_caller_id_number", "domain_uuid"}

var dumpHeaders = esl.NewHeaders(append(variables(rights...), variable+"bridge_uuid", bridgedAt)...)

// The wait for a bridge that follows an answer.
const (
	bridgeTries = 32
	bridgePause = 25 * time.Millisecond
	// bridgeStart covers its first 11 frames. A party that is held before them gets no music until the
	// hold has ended, and then hears nothing else.
	bridgeStart = 400 * time.Millisecond
	bridgedAt   = "Caller-Channel-Bridged-Time"
)

// isBridgedTo reports whether a dump's channel is in a running bridge with a peer.
func isBridgedTo(dump esl.Event, peer string) bool {
	at, _ := strconv.ParseInt(dump[bridgedAt], 10, 64) // anything else is long ago
	return dump[variable+"bridge_uuid"] == peer && dump[bridgedAt] != "0" && dump.Time().Sub(time.UnixMicro(at)).Abs() >= bridgeStart
}

// awaitBridge returns the dump of the request's connected channel once FreeSWITCH has bridged it, or has
// had the time to. Established is reported at the answer, a moment before that.
func (r *request) awaitBridge() (dump esl.Event, err error) {
	for range bridgeTries {
		var id, peer string
		if err := r.inPicture(func(p *picture) error {
			c, err := r.phone(p)
			if err == nil && !c.InRoom() && c.App == "" { // else no bridge will follow
				id, peer = c.ID, cmp.Or(p.peer(c), c).ID
			}
			return err
		}); err != nil || id == "" {
			return nil, err
		}
		text, err := r.query(esl.API("uuid_dump %s", esl.ID(id)))
		if dump = dumpHeaders.Parse([]byte(text)); err != nil || text == "" || isBridgedTo(dump, peer) {
			return dump, err
		}
		r.Pause(bridgePause)
	}
	return dump, nil
}

// consult calls through a loopback into the tenant's dialplan, because att_xfer takes a dial string. The
// loopback must stay: if it left, FreeSWITCH would end the consultation.
func (r *request) consult() error {
	to, err := r.destination(true)
	if err != nil {
		return err
	}
	phone, err := r.awaitBridge()
	if err != nil {
		return err
	}
	var id, first, device string
	if err := r.inPicture(func(p *picture) error {
		c, err := r.phone(p)
		if err != nil {
			return err
		}
		if id, first, device = c.ID, c.Call.Name, c.Device; c.IsHeld() || p.HeldCall(c) != nil || p.peer(c) == nil {
			return graphlink.ErrWrongState
		}
		return nil
	}); err != nil {
		return err
	}
	v := r.dialVariables()
	for _, name := range rights {
		v.Copy(name, phone[variable+name])
	}
	v.Set("loopback_bowout", esl.Phrase("false"))
	v.Set("origination_caller_id_name", esl.Data(device))
	v.Set("origination_caller_id_number", esl.Data(device))
	return r.until(func(p *picture) bool {
		switch c := p.Channels[id]; {
		case !c.InCall():
			r.Refuse(graphlink.ErrNoConnection)
		case c.Call.Name != first:
			r.Result.Connection = &fsmpb.SwitchConn{Call: c.Call.Name, Device: c.Device}
		case r.last.Name() == "CHANNEL_EXECUTE_COMPLETE" && r.last[channelID] == id:
			r.Refuse(graphlink.ErrDestination) // it has dialled nothing
		default:
			return false
		}
		return true
	}, esl.Execute(esl.ID(id), "att_xfer", esl.Phrase("%sloopback/%s/%s", v.Word(), to, esl.Name(r.own.Context))))
}

// endConsultation is TransferCall, ConferenceCall and ReconnectCall.
func (r *request) endConsultation() error {
	var commands []esl.Command
	var active, held *callgraph.Call
	plan := func(p *picture) (err error) {
		var c *callgraph.Channel
		if _, err = r.phone(p); err != nil {
			return err
		}
		if c, held, err = r.Consulting(p.Graph); err != nil {
			return err
		}
		switch active = c.Call; {
		case r.Request.Service == fsmpb.Service_RECONNECT_CALL:
			commands = hangUp(active.Channels, c)
		case p.peer(c) == nil: // before the answer, FreeSWITCH would drop the held party
			return graphlink.ErrWrongState
		case r.Request.Service == fsmpb.Service_TRANSFER_CALL:
			commands = hangUp([]*callgraph.Channel{c}, nil)
		default:
			commands = []esl.Command{esl.API("uuid_recv_dtmf %s 0", esl.ID(c.ID))} // att_xfer's key for a conference
		}
		return nil
	}
	if err := r.inPicture(plan); err != nil {
		return err
	}
	if r.Request.Service == fsmpb.Service_RECONNECT_CALL {
		r.refusal = nil // the last channel has ended with the first
		return r.finish(commands...)
	}
	if _, err := r.awaitBridge(); err != nil {
		return err
	}
	if err := r.inPicture(plan); err != nil { // the consulted party may have left meanwhile
		return err
	}
	return r.until(func(p *picture) bool { return r.Joined(p.Graph, active, held) }, commands...)
}

// hangUp returns the commands that end some channels of a call, except one and those that are
// another tenant's to end.
func hangUp(channels []*callgraph.Channel, except *callgraph.Channel) (commands []esl.Command) {
	for _, c := range channels {
		if c != except && c.Call.MayClear(c) {
			commands = append(commands, esl.API("uuid_kill %s", esl.ID(c.ID)))
		}
	}
	return commands
}
