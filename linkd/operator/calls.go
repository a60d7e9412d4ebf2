package operator

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// page lists what is wanted, so many as were asked for, 1,000 at most. more says that
// there are others.
func page[T, I any](all iter.Seq[T], asked uint32, wanted func(T) bool, info func(T) I) (rows []I, more bool) {
	limit := int(asked)
	if asked == 0 || asked > 1000 {
		limit = 1000
	}
	for one := range all {
		if !wanted(one) {
			continue
		}
		if len(rows) == limit {
			return rows, true
		}
		rows = append(rows, info(one))
	}
	return rows, false
}

// Calls implements the call of this name.
func (s *Service) Calls(ctx context.Context, req *connect.Request[apipb.CallsRequest]) (*connect.Response[apipb.CallsResponse], error) {
	return read(ctx, s, req, apipbconnect.OperatorClient.Calls, s.calls)
}

func (s *Service) calls(v *fsm.State, q *apipb.CallsRequest) (*apipb.CallsResponse, error) {
	r := &apipb.CallsResponse{Applied: s.applied(v)}
	if id := callNumber(v, q.Id); id != 0 {
		c, ok := v.Call(id)
		if !ok {
			return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("call %d: %s", q.Id, gone(v, id)))
		}
		r.Calls = append(r.Calls, callInfo(v, c))
		return r, nil
	}
	device := v.DeviceID(q.Switch, q.Device)
	inState, err := callsIn(q.State)
	if err != nil {
		return nil, err
	}
	var more bool
	r.Calls, more = page(v.CallsAfter(q.After), q.PageSize, func(c *fsm.Call) bool {
		return inState(c) && (q.Switch == "" || c.Switch == q.Switch) && (q.Device == "" || hasPart(c, device)) && (q.Site == "" || slices.Contains(v.SitesOf(c), q.Site))
	}, func(c *fsm.Call) *apipb.CallInfo { return callInfo(v, c) })
	if more {
		r.Next = r.Calls[len(r.Calls)-1].Id
	}
	if len(r.Calls) == 0 && q.After == 0 {
		r.EmptyBecause = whyIdle(v, q.Switch, q.Device)
	}
	return r, nil
}

// callNumber reads a call as an operator names it: by the ID that applications have, or by its number.
func callNumber(v *fsm.State, id uint64) uint64 { return cmp.Or(v.CallOfPublicID(id), id) }

func gone(v *fsm.State, id uint64) string {
	t, ok := v.Tombstone(id)
	switch {
	case !ok:
		return "no such call"
	case t.Into != 0:
		return fmt.Sprintf("it was merged into call %d", t.Into)
	default:
		return fmt.Sprintf("it has ended: see linkctl calls history %d", id)
	}
}

func hasPart(c *fsm.Call, device string) bool {
	return slices.ContainsFunc(c.Connections, func(p *fsmpb.Connection) bool { return p.Device == device })
}

func callInfo(v *fsm.State, c *fsm.Call) *apipb.CallInfo {
	i := &apipb.CallInfo{
		Id: c.Id, Switch: c.Switch, Linkage: c.Linkage, Calling: party(c.Calling), Called: party(c.Called), BeganMs: fsm.BeganWallMS(c), ChangedMs: v.WallMS(c.ChangedMs),
		LinkedTo: c.LinkedTo, Late: c.Late, Version: c.Version, Correlator: c.GetData().GetCorrelator(), UserData: c.GetData().GetUserData(),
	}
	i.Verified = v.CallVerified(c)
	for _, n := range c.Names {
		i.Names = append(i.Names, &apipb.CallName{Link: n.Link, Call: n.Call})
	}
	for _, x := range slices.Concat(c.GetData().GetVariables(), c.GetData().GetNamed().GetVariables()) {
		name := x.Name
		if x.Element != 0 {
			name = fmt.Sprintf("%s[%d]", name, x.Element-1)
		}
		i.Variables = append(i.Variables, &apipb.VariableInfo{Name: name, Value: x.Value})
	}
	for _, p := range c.Connections {
		i.Parties = append(i.Parties, &apipb.PartyInfo{Device: p.Device, State: word(connectionStates, p.State), SinceMs: v.WallMS(p.SinceMs)})
	}
	return i
}

// party writes a party as operators read it.
func party(p *fsmpb.Party) string {
	switch p.GetKind() {
	case fsmpb.Party_DEVICE:
		return p.Id
	case fsmpb.Party_NOT_KNOWN:
		return "not known"
	case fsmpb.Party_RESTRICTED:
		return "restricted"
	default:
		return ""
	}
}
