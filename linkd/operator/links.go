package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// Links implements the call of this name: every link on every node.
func (s *Service) Links(ctx context.Context, req *connect.Request[apipb.LinksRequest]) (*connect.Response[apipb.LinksResponse], error) {
	v := s.o.Replica.View()
	r := &apipb.LinksResponse{Applied: s.applied(v)}
	if req.Msg.Local {
		r.Links = s.o.Links()
	} else {
		r.Links = s.links(ctx, v)
	}
	return connect.NewResponse(r), nil
}

// links are those of every node.
func (s *Service) links(ctx context.Context, v *fsm.State) []*apipb.LinkInfo {
	all := s.o.Links()
	s.coreOthers(ctx, v, func(ctx context.Context, id string, node apipbconnect.OperatorClient) func() {
		answer, err := node.Links(ctx, connect.NewRequest(&apipb.LinksRequest{Local: true}))
		return func() {
			if err == nil {
				all = append(all, answer.Msg.Links...)
				return
			}
			for l := range v.Links() {
				all = append(all, &apipb.LinkInfo{Name: l.Name, Switch: l.Switch, Address: l.Address, Priority: l.Priority, Node: id, State: "unreachable node", LastError: api.Attempt{Err: err}.Reason()})
			}
		}
	})
	slices.SortFunc(all, func(a, b *apipb.LinkInfo) int {
		return cmp.Or(cmp.Compare(a.Switch, b.Switch), cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node))
	})
	return all
}

// ChangeLink implements the call of this name.
func (s *Service) ChangeLink(ctx context.Context, req *connect.Request[apipb.ChangeLinkRequest]) (*connect.Response[apipb.ChangeLinkResponse], error) {
	q := req.Msg
	l, ok := s.o.Replica.View().Link(q.Link)
	if !ok {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("unknown link %q: see `linkctl links`", q.Link))
	}
	if q.Action == apipb.ChangeLinkRequest_RESTART && q.Node != "" && q.Node != s.o.NodeID {
		n, ok := s.o.Replica.View().Node(q.Node)
		if !ok || n.ApiAddress == "" {
			return nil, unknownNode(s.o.Replica.View(), q.Node)
		}
		return s.o.Dial(n).ChangeLink(ctx, connect.NewRequest(q))
	}
	if q.Node == "" {
		switch leader, err := s.leader(); {
		case err != nil:
			return nil, err
		case leader != nil:
			return leader.ChangeLink(ctx, connect.NewRequest(q))
		}
	}
	if q.Action == apipb.ChangeLinkRequest_DISABLE && !q.Force && s.lastLink(l) {
		return nil, api.Refused("%s is the only working link of switch %s, so its clients would lose service: to disable it anyway, run linkctl links disable --force %[1]s", l.Name, l.Switch)
	}
	r := &apipb.ChangeLinkResponse{Link: l.Name, Switch: l.Switch, Node: s.o.NodeID}
	var err error
	switch q.Action {
	case apipb.ChangeLinkRequest_ENABLE, apipb.ChangeLinkRequest_DISABLE:
		err = s.enableLink(ctx, l, q.Action == apipb.ChangeLinkRequest_ENABLE, r)
	case apipb.ChangeLinkRequest_SWITCH:
		err = s.switchLink(ctx, l, r)
	case apipb.ChangeLinkRequest_RESTART:
		if err = s.o.RestartLink(l.Name); err != nil {
			err = connect.NewError(connect.CodeFailedPrecondition, err)
		}
	default:
		err = connect.NewError(connect.CodeInvalidArgument, errors.New("specify an action: enable, disable, switch or restart"))
	}
	if err != nil {
		return nil, err
	}
	v := s.o.Replica.View()
	sw, _ := v.Switch(l.Switch)
	r.Active, r.Servers = cmp.Or(activeLinks(v, sw)...), status.LinksUp(status.Servers(v, sw))
	return connect.NewResponse(r), nil
}

// lastLink tells whether a switch is driven through a link, and couldn't be through another one.
func (s *Service) lastLink(l *fsm.Link) bool {
	v := s.o.Replica.View()
	sw, _ := v.Switch(l.Switch)
	return slices.Contains(activeLinks(v, sw), l.Name) && !slices.ContainsFunc(s.o.Links(), func(o *apipb.LinkInfo) bool {
		return o.Switch == l.Switch && o.Name != l.Name && status.IsOpen(o)
	})
}

// enableLink changes the provisioning of a link. One that is driven is left for
// another one first, if there is one.
func (s *Service) enableLink(ctx context.Context, l *fsm.Link, on bool, r *apipb.ChangeLinkResponse) error {
	if l.Disabled != on {
		r.Already = true
		return nil
	}
	if _, err := s.o.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{
		Name: l.Name, Switch: l.Switch, Address: l.Address, Priority: l.Priority, Disabled: !on, Settings: l.Settings,
	}}}}); err != nil {
		return connect.NewError(connect.CodeFailedPrecondition, fmt.Errorf("change link %s: %w", l.Name, err))
	}
	if on {
		return nil
	}
	return s.await(ctx, func(v *fsm.State) bool {
		sw, ok := v.Switch(l.Switch)
		return !ok || sw.Link != l.Name || !sw.LinkUp
	}, fmt.Errorf("link %s is disabled but still active: see `linkctl links`", l.Name))
}

func (s *Service) switchLink(ctx context.Context, l *fsm.Link, r *apipb.ChangeLinkResponse) error {
	if sw, ok := s.o.Replica.View().Switch(l.Switch); ok && sw.Link == l.Name && sw.LinkUp {
		r.Already = true
	}
	if err := s.o.SwitchLink(l.Name); err != nil {
		return connect.NewError(connect.CodeFailedPrecondition, err)
	}
	return s.await(ctx, func(v *fsm.State) bool {
		sw, ok := v.Switch(l.Switch)
		return !ok || sw.Link == l.Name && sw.LinkUp
	}, fmt.Errorf("link %s cannot take over yet: it becomes active as soon as it is up and receives the switch's events; see `linkctl links`", l.Name))
}

// changing is how long the change of a link is waited for.
const changing = 8 * time.Second

// await waits until the state is as it should be, for as long as an operator does.
func (s *Service) await(ctx context.Context, ok func(*fsm.State) bool, late error) error {
	ctx, cancel := context.WithTimeout(ctx, changing)
	defer cancel()
	if _, err := s.o.Replica.WaitFor(ctx, ok); err != nil {
		return connect.NewError(connect.CodeDeadlineExceeded, late)
	}
	return nil
}

// activeLinks names the links through which a switch, which may be nil, is read now.
func activeLinks(v *fsm.State, sw *fsm.Switch) []string {
	switch {
	case !sw.GetLinkUp():
		return nil
	case fsm.SeparateServers(sw):
		return status.LinksUp(status.Servers(v, sw))
	}
	return []string{sw.Link}
}
