package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/linkd/operator/access"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

// watchEvery is how long a stream of the feed waits before it looks again: under load the state changes all the time.
const watchEvery = 50 * time.Millisecond

// Watch implements the call of this name: the feed, from a cursor on.
func (s *Service) Watch(ctx context.Context, req *connect.Request[apipb.WatchRequest], out *connect.ServerStream[apipb.WatchEvent]) error {
	return s.watch(ctx, req.Msg, out.Send)
}

func (s *Service) watch(ctx context.Context, q *apipb.WatchRequest, tell func(*apipb.WatchEvent) error) error {
	if err := api.CheckWatchKinds(q.Kinds); err != nil {
		return connect.NewError(connect.CodeInvalidArgument, err)
	}
	leave, err := s.watches.enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	v := s.o.Replica.View()
	q.Call = callNumber(v, q.Call)
	at := v.Feed().Last()
	switch {
	case q.FromStart:
		at = v.Feed().Floor()
	case q.After != "":
		p, err := parsePosition(q.After)
		if err != nil {
			return connect.NewError(connect.CodeInvalidArgument, err)
		}
		at = p
	}
	if why := cmp.Or(whyIdle(v, q.Switch, q.Device), whyNoRecords(v, q.Switch, q.Device)); why != "" {
		if err := tell(&apipb.WatchEvent{Position: at.String(), Text: why}); err != nil {
			return err
		}
	}
	numbers := access.SeesNumbers(ctx)
	for {
		changed := s.o.Replica.Changed()
		v := s.o.Replica.View()
		var failed error
		var err error
		at, err = s.readFeed(ctx, v.Feed(), at, everyRecord, func(r *fsm.Record) bool {
			if !wanted(q, r) {
				return true
			}
			e := watchEvent(r)
			addParties(e, r.GetCall(), s.mask(v, r.Switch, numbers))
			if q.Records {
				e.Record, _ = proto.Marshal(r)
			}
			failed = tell(e)
			return failed == nil
		})
		if errors.Is(err, fsm.ErrCursorTooOld) {
			at = v.Feed().Floor()
			if err := tell(&apipb.WatchEvent{Position: at.String(), Kind: "cursor-too-old", CursorTooOld: true, Text: fsm.ErrCursorTooOld.Error()}); err != nil {
				return err
			}
			continue
		}
		if failed != nil {
			return failed
		}
		pause(ctx, watchEvery)
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// parsePosition reads a position as String writes it: index.offset.
func parsePosition(text string) (fsm.Position, error) {
	index, offset, ok := strings.Cut(text, ".")
	i, err := strconv.ParseUint(index, 10, 64)
	o, err2 := strconv.ParseUint(offset, 10, 32)
	if !ok || err != nil || err2 != nil {
		return fsm.Position{}, fmt.Errorf("invalid position %q: use the form INDEX.OFFSET, such as 184201.1", text)
	}
	return fsm.Position{Index: i, Offset: uint32(o)}, nil
}

// wanted looks at the record alone: to make an event of it takes much longer.
func wanted(q *apipb.WatchRequest, r *fsm.Record) bool {
	kind, device := about(r)
	if r.GetRelayed() != nil || r.GetFromSwitch() != nil {
		return false // the model's records describe the same events; the trace shows the messages
	}
	if r.GetVoicemail() != nil || r.GetUnmonitored() != nil || r.GetUnseenMerger() != nil {
		return false // it shows in the call's record
	}
	if q.Switch != "" && r.Switch != q.Switch || len(q.Kinds) > 0 && !slices.Contains(q.Kinds, kind) {
		return false
	}
	if q.Call != 0 {
		c := r.GetCall()
		if c == nil || c.Call != q.Call && c.SecondaryCall != q.Call && c.ResultCall != q.Call {
			return false
		}
	}
	if q.Device == "" || device == q.Device {
		return true
	}
	return slices.ContainsFunc(r.GetCall().GetHeard(), func(h *fsmpb.Hearer) bool { return h.Device == q.Device })
}

// about gives a record's kind, as operators know it, and the device that it is about, if there is one.
func about(r *fsm.Record) (kind, device string) {
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call:
		return "call", k.Call.Device
	case *fsmpb.Record_Agent:
		return "agent", k.Agent.Device
	case *fsmpb.Record_Feature:
		return "feature", k.Feature.Device
	case *fsmpb.Record_Private:
		return "private", k.Private.Via
	case *fsmpb.Record_Status:
		return "status", k.Status.Device
	case *fsmpb.Record_Link:
		return "link", ""
	case *fsmpb.Record_Reply:
		return "reply", ""
	case *fsmpb.Record_MonitorEnded:
		return "monitor", ""
	case *fsmpb.Record_Session:
		return "session", ""
	case *fsmpb.Record_Route:
		return "route", k.Route.GetRoute().GetDevice()
	case *fsmpb.Record_RouteOver:
		return "route", ""
	case *fsmpb.Record_Unsynced:
		return "unsynced", k.Unsynced.Device
	case *fsmpb.Record_Renamed:
		return "call", ""
	}
	return "", ""
}

// addParties adds the parties of a call record, which may be nil, to its event.
func addParties(e *apipb.WatchEvent, c *fsmpb.CallChange, mask trace.Mask) {
	e.Calling, e.Called = maskedParty(c.GetCalling(), mask), maskedParty(c.GetCalled(), mask)
	e.LastRedirection, e.NewDestination = maskedParty(c.GetLastRedirection(), mask), maskedParty(c.GetNewDestination(), mask)
	for _, h := range c.GetHeard() {
		e.Parties = append(e.Parties, &apipb.EventParty{Device: mask.Device(h.Device), State: word(connectionStates, h.State)})
	}
}

func maskedParty(p *fsmpb.Party, mask trace.Mask) string {
	if p.GetKind() == fsmpb.Party_DEVICE {
		return mask.Device(p.Id)
	}
	return party(p)
}

func watchEvent(r *fsm.Record) *apipb.WatchEvent {
	e := &apipb.WatchEvent{Position: fsm.PositionOf(r.Position).String(), TimeMs: fsm.RecordWallMS(r), Switch: r.Switch}
	e.Kind, e.Device = about(r)
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call:
		c := k.Call
		e.Call, e.Event, e.Cause, e.Reconstructed = c.Call, standard(c.Type), c.Cause, c.Reconstructed
		e.Text = word(connectionStates, c.State)
		if c.ResultCall != 0 {
			e.Text = fmt.Sprintf("continues as call %d", c.ResultCall)
		}
	case *fsmpb.Record_Agent:
		e.Event, e.Cause, e.Reconstructed = standard(k.Agent.Type), k.Agent.Cause, k.Agent.Reconstructed
		e.Agent, e.Group = k.Agent.AgentId, k.Agent.Group
		e.Text = strings.Trim(k.Agent.AgentId+" "+k.Agent.Group, " ")
	case *fsmpb.Record_Feature:
		e.Event, e.Cause, e.Reconstructed = standard(k.Feature.Type), k.Feature.Cause, k.Feature.Reconstructed
	case *fsmpb.Record_Private:
		e.Event = "private"
	case *fsmpb.Record_Status:
		e.Event, e.Text = k.Status.Status, stored.Text(k.Status.Reason)
	case *fsmpb.Record_Link:
		l := k.Link
		e.Event = map[bool]string{true: "connected", false: "disconnected"}[l.Up]
		e.Text = fmt.Sprintf("link %s with priority %d on node %s", l.Link, l.Priority, l.Node)
		if l.Reason != "" {
			e.Text += ": " + stored.Text(l.Reason)
		}
	case *fsmpb.Record_Reply:
		e.Event = "reply"
		e.Text = fmt.Sprintf("session %d request %d %s", k.Reply.Session, k.Reply.Ordinal, strings.Trim(k.Reply.Category+"/"+k.Reply.Value, "/"))
	case *fsmpb.Record_MonitorEnded:
		e.Event, e.Text = "ended", fmt.Sprintf("monitor %d: %s", k.MonitorEnded.Xref, stored.Text(k.MonitorEnded.Reason))
	case *fsmpb.Record_Session:
		e.Event = strings.ToLower(k.Session.Kind.String())
		e.Text = fmt.Sprintf("session %d on %s %s", k.Session.Session, k.Session.Node, stored.Text(k.Session.Reason))
	case *fsmpb.Record_Route:
		e.Event, e.Call = "asked", k.Route.GetRoute().GetCall()
	case *fsmpb.Record_RouteOver:
		e.Event, e.Text = "over", k.RouteOver.Reason
	case *fsmpb.Record_Unsynced:
		u := k.Unsynced
		e.Event, e.Call = "37205", u.Call
		held, has := word(connectionStates, u.Held), word(connectionStates, u.Switch)
		if u.Absent {
			has = "absent"
		}
		e.Text = fmt.Sprintf("was %s in Holdline, %s on the switch", held, has)
	case *fsmpb.Record_Renamed:
		e.Event, e.Call = "renamed", k.Renamed.Call
		e.Text = fmt.Sprintf("%s: the switch's call ID %s changed to %s", k.Renamed.Link, k.Renamed.From, k.Renamed.To)
	}
	return e
}
