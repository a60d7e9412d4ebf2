package operator

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// Sessions implements the call of this name.
func (s *Service) Sessions(ctx context.Context, req *connect.Request[apipb.SessionsRequest]) (*connect.Response[apipb.SessionsResponse], error) {
	return read(ctx, s, req, apipbconnect.OperatorClient.Sessions, s.sessions)
}

func (s *Service) sessions(v *fsm.State, q *apipb.SessionsRequest) (*apipb.SessionsResponse, error) {
	r := &apipb.SessionsResponse{Applied: s.applied(v)}
	for c := range v.Sessions() {
		if q.Switch != "" && c.Switch != q.Switch {
			continue
		}
		_, seat, _ := strings.Cut(c.Identity, fsm.Seat)
		if seat == c.Name { // a stranger is called by what it says of itself
			seat = ""
		}
		node, _ := v.Node(c.Node)
		lost := c.Attachment != 0 && node.GetCutOff()
		r.Sessions = append(r.Sessions, &apipb.SessionInfo{
			Id: c.Id, Switch: c.Switch, Identity: c.Identity, Name: c.Name, Seat: seat, Edition: c.Edition, Explicit: c.Explicit, Node: c.Node, Peer: c.Peer,
			Attached: c.Attachment != 0 && !lost, NodeUnreachable: lost,
			Delivered: fsm.PositionOf(c.Delivered).String(), Behind: uint64(v.Feed().Behind(fsm.PositionOf(c.Delivered))), Resumed: c.Resumed, Monitors: v.MonitorsOf(c.Id), OpenedMs: v.WallMS(c.OpenedMs), EndsMs: v.WallMS(c.DueMs),
		})
	}
	return r, nil
}

// Monitors implements the call of this name.
func (s *Service) Monitors(ctx context.Context, req *connect.Request[apipb.MonitorsRequest]) (*connect.Response[apipb.MonitorsResponse], error) {
	return read(ctx, s, req, apipbconnect.OperatorClient.Monitors, s.monitors)
}

func (s *Service) monitors(v *fsm.State, q *apipb.MonitorsRequest) (*apipb.MonitorsResponse, error) {
	r := &apipb.MonitorsResponse{Applied: s.applied(v)}
	var more bool
	r.Monitors, more = page(v.MonitorsAfter(q.After), q.PageSize, func(m *fsm.Monitor) bool {
		return m.Xref > q.After && (q.Switch == "" || m.Switch == q.Switch) && (q.Session == 0 || m.Session == q.Session) &&
			(q.Device == "" || m.Device == v.DeviceID(m.Switch, q.Device))
	}, func(m *fsm.Monitor) *apipb.MonitorInfo { return monitorInfo(v, m) })
	if more {
		r.Next = r.Monitors[len(r.Monitors)-1].Xref
	}
	return r, nil
}

func monitorInfo(v *fsm.State, m *fsm.Monitor) *apipb.MonitorInfo {
	i := &apipb.MonitorInfo{
		Xref: m.Xref, Session: m.Session, Switch: m.Switch, Device: m.Device, Call: m.Call, Type: "device", Claimed: m.Claimed,
		Filter: strconv.FormatUint(m.Filter, 16), State: "running",
	}
	switch m.Type {
	case fsmpb.MonitorType_CALL_TYPE:
		i.Type = "call"
	case fsmpb.MonitorType_EVERYTHING:
		i.Type = "everything"
	}
	if c, ok := v.Session(m.Session); ok {
		i.Client = c.Name
	}
	sw, _ := v.Switch(m.Switch)
	d, ok := v.Device(m.Switch, m.Device)
	i.Upstream = ok && v.Reported(d) || m.Type == fsmpb.MonitorType_EVERYTHING && sw.GetLinkUp()
	if m.Pending {
		i.State = "starting"
	} else if !m.Claimed {
		i.State = "unclaimed"
	}
	return i
}

// Intents implements the call of this name.
func (s *Service) Intents(ctx context.Context, req *connect.Request[apipb.IntentsRequest]) (*connect.Response[apipb.IntentsResponse], error) {
	return read(ctx, s, req, apipbconnect.OperatorClient.Intents, s.intents)
}

func (s *Service) intents(v *fsm.State, q *apipb.IntentsRequest) (*apipb.IntentsResponse, error) {
	r := &apipb.IntentsResponse{Applied: s.applied(v)}
	for i := range v.Intents() {
		device := cmp.Or(i.GetRequest().GetDevice(), i.GetRequest().GetFirst().GetDevice())
		r.Intents = append(r.Intents, &apipb.IntentInfo{
			Id: i.Id, Session: i.Session, Switch: i.Switch, Service: standard(i.GetRequest().GetService()), Device: device, Term: i.Term, DueMs: v.WallMS(i.DueMs), Sent: i.Sent, Overdue: i.Overdue,
		})
	}
	return r, nil
}
