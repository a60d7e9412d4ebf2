package operator

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/trace"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"google.golang.org/protobuf/proto"
)

// CallHistory implements the call of this name: what the feed still has of calls that are over.
func (s *Service) CallHistory(ctx context.Context, req *connect.Request[apipb.CallHistoryRequest]) (*connect.Response[apipb.CallHistoryResponse], error) {
	return read(ctx, s, req, apipbconnect.OperatorClient.CallHistory, func(v *fsm.State, q *apipb.CallHistoryRequest) (*apipb.CallHistoryResponse, error) {
		return s.callHistory(ctx, v, q)
	})
}

func (s *Service) callHistory(ctx context.Context, v *fsm.State, q *apipb.CallHistoryRequest) (*apipb.CallHistoryResponse, error) {
	q = proto.CloneOf(q)
	q.Id = callNumber(v, q.Id)
	after, before, err := historyCursors(q)
	if err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	r := &apipb.CallHistoryResponse{Applied: s.applied(v), CursorTooOld: q.After != "" && after.Before(v.Feed().Floor())}
	calls, err := s.replay(ctx, v, q, r)
	if err != nil {
		return nil, err
	}
	since := int64(0)
	if q.LastMs > 0 {
		since = v.WallMS(s.o.Replica.NowMS()) - q.LastMs
	}
	var ended []*endedCall
	for id, c := range calls {
		_, alive := v.Call(id)
		if !alive && !v.IsUnmonitored(id) && c.EndedMs >= since && after.Before(c.last) && (q.Before == "" || c.last.Before(before)) &&
			(q.Device == "" || slices.Contains(c.ids, v.DeviceID(c.Switch, q.Device))) {
			ended = append(ended, c)
		}
	}
	r.Cursor = v.Feed().Last().String()
	if v.Feed().Last().Before(after) { // this node is behind the one that issued the cursor
		r.Cursor = q.After
	}
	historyPage(r, ended, int(min(cmp.Or(q.Most, mostEnded), mostAsked)), q.After != "")
	if q.Id != 0 && len(r.Calls) == 0 {
		return nil, connect.NewError(connect.CodeNotFound, notOver(v, q.Id, r.SinceMs))
	}
	if len(r.Calls) == 0 {
		r.EmptyBecause = whyIdle(v, q.Switch, q.Device)
	}
	return r, nil
}

func historyCursors(q *apipb.CallHistoryRequest) (after, before fsm.Position, err error) {
	if q.After != "" {
		after, err = parsePosition(q.After)
	}
	if q.Before != "" && err == nil {
		before, err = parsePosition(q.Before)
	}
	return after, before, err
}

// historyPage puts up to most calls into r, newest first: the oldest ones if forward, else
// the newest. Calls that ended with the same record share a cursor and stay on one page.
func historyPage(r *apipb.CallHistoryResponse, ended []*endedCall, most int, forward bool) {
	slices.SortFunc(ended, func(a, b *endedCall) int {
		return cmp.Or(cmp.Compare(a.last.Index, b.last.Index), cmp.Compare(a.last.Offset, b.last.Offset), cmp.Compare(a.Id, b.Id))
	})
	if !forward {
		slices.Reverse(ended)
	}
	for most < len(ended) && ended[most].last == ended[most-1].last {
		most++
	}
	if r.More = most < len(ended); r.More {
		if ended = ended[:most]; forward {
			r.Cursor = ended[most-1].last.String()
		} else {
			r.Older = ended[most-1].last.String()
		}
	}
	for _, c := range ended {
		r.Calls = append(r.Calls, c.EndedCall)
	}
	if forward {
		slices.Reverse(r.Calls)
	}
}

// replay builds the calls that the feed has records of, ended or not. It sets r.SinceMs and
// r.Events.
func (s *Service) replay(ctx context.Context, v *fsm.State, q *apipb.CallHistoryRequest, r *apipb.CallHistoryResponse) (map[uint64]*endedCall, error) {
	calls, agents, records := make(map[uint64]*endedCall), make(agentLog), fsm.NewCallHistory(v)
	_, err := s.readFeed(ctx, v.Feed(), v.Feed().Floor(), func(x *fsm.Record) bool {
		r.SinceMs = cmp.Or(r.SinceMs, fsm.RecordWallMS(x))
		if q.Switch != "" && x.Switch != q.Switch || x.Erased {
			return true
		}
		records.Add(x)
		if a := x.GetAgent(); a != nil {
			agents.changed(x.Switch, a)
		}
		mask, c := s.mask(v, x.Switch, q.Numbers), cmp.Or(x.GetCall(), x.GetUnmonitored())
		for _, id := range slices.Compact([]uint64{cmp.Or(c.GetCall(), x.GetRenamed().GetCall()), c.GetSecondaryCall()}) {
			if id == 0 || q.Id != 0 && q.Id != id {
				continue
			}
			e := calls[id]
			if e == nil {
				e = &endedCall{EndedCall: &apipb.EndedCall{Id: id, Switch: x.Switch}}
				calls[id] = e
			}
			if c.GetType() == fsmpb.EventType_ESTABLISHED {
				agents.answered(e, c.Device)
			}
			e.happened(x, mask)
		}
		if q.Id != 0 {
			if e := watchEvent(x); e.Call == q.Id || wanted(&apipb.WatchRequest{Call: q.Id}, x) {
				e.Device = mask.Device(e.Device)
				addParties(e, c, mask)
				r.Events = append(r.Events, e)
			}
		}
		return true
	})
	agents.finish(v)
	for id, e := range calls {
		if c := records.Ended(id); c != nil {
			e.summarise(c, s.mask(v, e.Switch, q.Numbers))
		}
	}
	return calls, err
}

const mostEnded = 1000 // calls, if nobody says how many

func notOver(v *fsm.State, id uint64, sinceMS int64) error {
	if _, ok := v.Call(id); ok {
		return fmt.Errorf("call %d is still active: see `linkctl calls %d`", id, id)
	}
	if v.IsUnmonitored(id) {
		return fmt.Errorf("call %d is still active, at no monitored device", id)
	}
	return fmt.Errorf("unknown call %d: it was erased, or is older than the feed, which reaches back to %s", id, time.UnixMilli(sinceMS).Format(time.DateTime))
}

// endedCall is put together from a call's records.
type endedCall struct {
	*apipb.EndedCall
	ids      []string     // its devices, as they are
	last     fsm.Position // of its last call record
	answered bool
}

func (e *endedCall) happened(x *fsm.Record, mask trace.Mask) {
	if to := x.GetRenamed(); to != nil {
		e.Names = append(e.Names, &apipb.CallName{Link: to.Link, Call: to.To})
	}
	c := cmp.Or(x.GetCall(), x.GetUnmonitored())
	if c == nil || c.Reconstructed && c.Course.GetSilent() { // the call has ended only for CSTA and Cisco clients
		return
	}
	e.EndedMs, e.last = fsm.RecordWallMS(x), fsm.PositionOf(x.Position)
	if c.Named != nil && c.Call == e.Id && e.BeganMs == 0 { // a followed call is named again when it reaches a DN
		e.BeganMs = fsm.RecordWallMS(x)
		e.Names = append(e.Names, &apipb.CallName{Link: c.Named.Link, Call: c.Named.Call})
	}
	e.Calling, e.Called = cmp.Or(e.Calling, maskedParty(c.Calling, mask)), cmp.Or(e.Called, maskedParty(c.Called, mask))
	left, parties := 0, c.Heard
	if len(c.Course.GetParties()) > 0 {
		parties = c.Course.Parties
	}
	for _, h := range parties {
		if !slices.Contains(e.ids, h.Device) {
			e.ids = append(e.ids, h.Device)
			e.Devices = append(e.Devices, mask.Device(h.Device))
		}
		if h.State != fsmpb.ConnectionState_NULL {
			left++
		}
	}
	e.answered = e.answered || c.Type == fsmpb.EventType_ESTABLISHED
	switch {
	case c.ResultCall != 0 && c.ResultCall != e.Id:
		e.Into, e.How = c.ResultCall, fmt.Sprintf("%s: continued as call %d", standard(c.Type), c.ResultCall)
	case left > 1:
		e.How = ""
	case e.How != "": // the last one leaves because of the one before
	case c.Reconstructed && c.Cause == "switchingFunctionTerminated":
		e.How = "cleared by a resync: the switch no longer had the call"
	case c.Reconstructed:
		e.How = "no monitored party remained"
	case c.Type == fsmpb.EventType_CONNECTION_CLEARED, c.Type == fsmpb.EventType_FAILED:
		e.How = mask.Device(c.Device) + " left"
		if c.Type == fsmpb.EventType_FAILED {
			e.How = "failed at " + mask.Device(c.Device)
		}
		if c.Cause != "" {
			e.How += " (" + c.Cause + ")"
		}
		if !e.answered {
			e.How = "not answered, " + e.How
		}
	}
}

// summarise adds the call's record, which applications receive too.
func (e *endedCall) summarise(c *fsmpb.CallRecord, mask trace.Mask) {
	e.Direction, e.Outcome = strings.ToLower(c.Direction.String()), strings.ToLower(c.Outcome.String())
	e.Queue, e.AnsweredBy, e.HungUpBy, e.Cause = mask.Device(c.Queue), mask.Device(c.AnsweredBy), mask.Device(c.HungUpBy), c.Cause
	e.AnsweredMs, e.WaitMs, e.TalkMs, e.HoldMs, e.Gap = c.AnsweredMs, c.WaitMs, c.TalkMs, c.HoldMs, c.Gap
	if c.FirstEvent != 0 { // a journal's record has the agent as it was
		e.Agent, e.BeganMs = c.Agent, c.BeganMs
	}
	e.Called = cmp.Or(mask.Device(c.Called), e.Called)
	if !c.CallingWithheld && !slices.Contains(c.Withheld, c.Calling) {
		e.Calling = cmp.Or(mask.Device(c.Calling), e.Calling)
		if mask.Numbers {
			e.CallingName = c.CallingName
		}
	}
	cause := ""
	if c.Cause != "" {
		cause = " (" + c.Cause + ")"
	}
	if e.Into == 0 && c.Into != 0 {
		e.Into, e.How = c.Into, fmt.Sprintf("cleared by linger: continued as call %d", c.Into)
	}
	switch c.Outcome {
	case fsmpb.CallRecord_ANSWERED:
		if e.HungUpBy != "" {
			e.How = e.HungUpBy + " left" + cause
		}
	case fsmpb.CallRecord_ABANDONED:
		e.How = "abandoned, " + cmp.Or(e.HungUpBy, "the caller") + " left" + cause
	case fsmpb.CallRecord_BUSY:
		e.How = "not answered, busy"
	case fsmpb.CallRecord_NO_ANSWER:
		e.How = "not answered"
	case fsmpb.CallRecord_VOICEMAIL:
		e.How = "not answered, voicemail"
	case fsmpb.CallRecord_FAILED:
		e.How = "not answered, failed" + cause
	}
}
