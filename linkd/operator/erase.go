package operator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/operator/erasure"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// EraseCalls implements the call of this name, on the leader, whose state has every call. The audit log
// keeps its errors, so none has the number.
func (s *Service) EraseCalls(ctx context.Context, req *connect.Request[apipb.EraseCallsRequest]) (*connect.Response[apipb.EraseCallsResponse], error) {
	q := req.Msg
	number := strings.TrimSpace(q.Number)
	if !strings.ContainsAny(number, "0123456789@") {
		return nil, connect.NewError(connect.CodeInvalidArgument, errors.New("specify a telephone number or a SIP address to erase"))
	}
	v := s.o.Replica.View()
	switch leader, err := s.leader(); {
	case err != nil:
		return nil, err
	case leader != nil:
		return api.EraseCallsAt(leader, ctx, connect.NewRequest(q))
	}
	switches := slices.DeleteFunc(slices.Collect(v.Switches()), func(sw *fsm.Switch) bool { return q.Switch != "" && sw.Name != q.Switch })
	if q.Switch != "" && len(switches) == 0 {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("unknown switch %q: see `linkctl status`", q.Switch))
	}
	r := new(apipb.EraseCallsResponse)
	var commands []*fsmpb.Erase
	for _, sw := range switches {
		p, err := erasure.Find(ctx, v, sw.Name, v.DeviceID(sw.Name, number))
		if err != nil {
			return nil, err
		}
		isDN := func(id string) bool { d, _ := v.Device(sw.Name, id); return d.GetProvisioned() }
		if !q.Force && !q.DryRun && (isDN(number) || slices.ContainsFunc(p.Spellings, isDN)) {
			return nil, api.Refused("the number is a DN of switch %s: add --force to erase all of its calls", sw.Name)
		}
		r.Calls, r.Events = r.Calls+uint32(p.Calls), r.Events+uint32(p.Events)
		r.Numbers, r.Active, commands = append(r.Numbers, p.Spellings...), append(r.Active, p.Active...), append(commands, p.Commands...)
	}
	slices.Sort(r.Numbers)
	if r.Numbers = slices.Compact(r.Numbers); q.DryRun {
		return connect.NewResponse(r), nil
	}
	if !q.Force && erasure.Ambiguous(number, r.Numbers) {
		return nil, api.Refused("the number matches different ones, which --dry-run lists: give it with + and its country code, or add --force to erase them all")
	}
	for _, c := range commands {
		if _, err := s.o.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_Erase{Erase: c}}); err != nil {
			return nil, connect.NewError(connect.CodeFailedPrecondition, fmt.Errorf("the erasure is incomplete, so repeat it: %w", err))
		}
	}
	return connect.NewResponse(r), nil
}
