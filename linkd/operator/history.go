package operator

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"google.golang.org/protobuf/proto"
)

// CallHistory implements the call of this name: the ended calls that the journals or the feed have.
func (s *Service) CallHistory(ctx context.Context, req *connect.Request[apipb.CallHistoryRequest]) (*connect.Response[apipb.CallHistoryResponse], error) {
	return read(ctx, s, req, apipbconnect.OperatorClient.CallHistory, func(v *fsm.State, q *apipb.CallHistoryRequest) (*apipb.CallHistoryResponse, error) {
		return s.callHistory(ctx, v, q)
	})
}

func (s *Service) callHistory(ctx context.Context, v *fsm.State, q *apipb.CallHistoryRequest) (*apipb.CallHistoryResponse, error) {
	q = proto.CloneOf(q)
	q.Id = callNumber(v, q.Id)
	r := &apipb.CallHistoryResponse{Applied: s.applied(v), SinceMs: feedTimeAfter(v.Feed(), v.Feed().Floor())}
	for sw := range v.Switches() {
		if j, ok := v.Journal(sw.Name); ok && cmp.Or(q.Switch, sw.Name) == sw.Name {
			r.SinceMs = min(cmp.Or(r.SinceMs, j.CoveredMs), j.CoveredMs)
		}
	}
	if q.Id != 0 {
		return r, s.oneEndedCall(ctx, v, q, r)
	}
	err := s.listHistory(ctx, v, q, r)
	if len(r.Calls) == 0 {
		r.EmptyBecause = whyIdle(v, q.Switch, q.Device)
	}
	return r, err
}

// oneEndedCall fills r with a call, and with those of its events that the feed still has.
func (s *Service) oneEndedCall(ctx context.Context, v *fsm.State, q *apipb.CallHistoryRequest, r *apipb.CallHistoryResponse) error {
	const margin = 60_000 // ms, for the records of its request and its last parties
	var record *fsmpb.CallRecord
	scope := replayScope{toMS: math.MaxInt64}
	for sw := range v.Switches() {
		if c, _ := v.CallRecord(sw.Name, q.Id); c.GetEnded() && cmp.Or(q.Switch, sw.Name) == sw.Name {
			record, scope = c, scopeOf([]*fsmpb.CallRecord{c})
			scope.fromMS, scope.toMS = scope.fromMS-margin, scope.toMS+margin
		}
	}
	calls, err := s.replay(ctx, v, q, r, scope)
	c := calls[q.Id]
	switch {
	case err != nil:
		return err
	case record != nil:
		c = fromRecord(v, record, c, s.mask(v, record.Switch, q.Numbers))
	case c == nil || isActive(v, q.Id):
		return connect.NewError(connect.CodeNotFound, notOver(v, q.Id, r.SinceMs))
	}
	r.Calls, r.Cursor = []*apipb.EndedCall{c.EndedCall}, v.Feed().Last().String()
	return nil
}

func isActive(v *fsm.State, id uint64) bool {
	_, live := v.Call(id)
	return live || v.IsUnmonitored(id)
}

const mostEnded = 1000 // calls, if nobody says how many

func notOver(v *fsm.State, id uint64, sinceMS int64) error {
	if _, ok := v.Call(id); ok {
		return fmt.Errorf("call %d is still active: see `linkctl calls %d`", id, id)
	}
	if v.IsUnmonitored(id) {
		return fmt.Errorf("call %d is still active, at no monitored device", id)
	}
	return fmt.Errorf("unknown call %d: it was erased, or is older than the history, which reaches back to %s", id, time.UnixMilli(sinceMS).Format(time.DateTime+" MST"))
}

// endedCall is put together from a call's records.
type endedCall struct {
	*apipb.EndedCall
	ids      []string     // its devices, as they are
	last     fsm.Position // of its last call record
	answered bool

	record *fsmpb.CallRecord // nil unless it is listed from a journal
	number uint64            // there
}

// fromRecord describes a journal's record. e is what the feed still has of the call, or nil.
func fromRecord(v *fsm.State, c *fsmpb.CallRecord, e *endedCall, mask trace.Mask) *endedCall {
	shown := func(id uint64) uint64 {
		if fsm.Restored(id) {
			return v.PublicCallID(id)
		}
		return id
	}
	if e == nil {
		e = &endedCall{EndedCall: &apipb.EndedCall{Id: shown(c.Id), Switch: c.Switch, Into: shown(c.Into)}}
		if e.Into != 0 {
			e.How = fmt.Sprintf("continued as call %d", e.Into)
		}
	}
	for _, p := range c.Parties {
		if !slices.Contains(e.ids, p.Device) {
			e.ids, e.Devices = append(e.ids, p.Device), append(e.Devices, mask.Device(p.Device))
		}
	}
	if len(e.Names) == 0 {
		for _, id := range c.SwitchCallIds {
			e.Names = append(e.Names, &apipb.CallName{Call: id})
		}
	}
	e.EndedMs = c.ChangedMs
	e.summarise(c, mask)
	return e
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
	if isShortNumber(c.Called) && !slices.Contains(c.Withheld, c.Called) {
		e.Called = c.Called
	}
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
		if !c.Gap {
			e.How = fmt.Sprintf("joined call %d", c.Into)
		}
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

// isShortNumber matches a dialled number that identifies no external party, such as that of a menu.
var isShortNumber = regexp.MustCompile(`^\*?[0-9]{1,4}$`).MatchString
