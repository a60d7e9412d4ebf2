package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/linkd/operator/provision"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"google.golang.org/protobuf/proto"
)

// Devices implements the call of this name.
func (s *Service) Devices(ctx context.Context, req *connect.Request[apipb.DevicesRequest]) (*connect.Response[apipb.DevicesResponse], error) {
	return read(ctx, s, req, apipbconnect.OperatorClient.Devices, s.devices)
}

func (s *Service) devices(v *fsm.State, q *apipb.DevicesRequest) (*apipb.DevicesResponse, error) {
	r := &apipb.DevicesResponse{Applied: s.applied(v)}
	info := func(d *fsm.Device) *apipb.DeviceInfo {
		i := deviceInfo(v, d)
		if s.cutOff() {
			i.Service, i.OutBecause = word(services, fsmpb.ServiceState_SERVICE_OUT), "this node is partitioned"
		}
		return i
	}
	if id := q.Id; id != "" {
		for sw := range v.Switches() {
			if q.Switch != "" && sw.Name != q.Switch {
				continue
			}
			if d, ok := v.Device(sw.Name, id); ok {
				r.Devices = append(r.Devices, info(d))
			}
		}
		if len(r.Devices) == 0 {
			return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("unknown device %q", id))
		}
		return r, nil
	}
	devices := v.Devices(q.Switch)
	if sw, id, ok := strings.Cut(q.After, "/"); ok {
		devices = v.DevicesAfter(q.Switch, sw, id)
	}
	inState, err := s.devicesIn(v, q.State)
	if err != nil {
		return nil, err
	}
	var more bool
	r.Devices, more = page(devices, q.PageSize, func(d *fsm.Device) bool { return (q.Site == "" || v.SiteOf(d) == q.Site) && inState(d) }, info)
	if more {
		last := r.Devices[len(r.Devices)-1]
		r.Next = last.Switch + "/" + last.Id
	}
	return r, nil
}

// outBecause says why a device is out of service; empty: it isn't.
func outBecause(v *fsm.State, d *fsm.Device) string {
	switch {
	case status.IsBeyondPartition(v, d):
		return "the island node of its switch is not reachable"
	case d.Service != fsmpb.ServiceState_SERVICE_OUT:
		return ""
	case d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH:
		return "the switch reports it out of service"
	case d.SignedOnAt != "" && !v.CutOff(d.SignedOnAt):
		return "the node through which its phone registered is not reachable"
	case d.SignedOnAt != "":
		return "no node at " + d.SignedOnAt + " is reachable"
	case d.ServiceFrom == fsmpb.ServiceFrom_FROM_REGISTER:
		return "no phone is registered for it"
	default:
		return "no owner client monitors it, and no agent channel is open"
	}
}

func deviceInfo(v *fsm.State, d *fsm.Device) *apipb.DeviceInfo {
	aliases, user := xsiusers.Split(d.Aliases)
	i := &apipb.DeviceInfo{
		Switch: d.Switch, Id: d.Id, Kind: word(deviceKinds, d.Kind), Aliases: aliases, UserId: user, ServiceFrom: word(serviceFroms, d.ServiceFrom), Site: d.Site,
		DefaultRoute: d.DefaultRoute, Provisioned: d.Provisioned, Service: word(services, status.ServiceOf(v, d)), Owner: v.SiteOf(d), Dnd: d.Dnd, Calls: d.Calls, OutBecause: outBecause(v, d),
		Monitors: d.Monitors, OwnerClients: d.OwnerClients, FurtherRoutes: d.FurtherRoutes, DialledAs: d.DialledAs, DisplayName: d.DisplayName,
	}
	if d.WrapUpMs != 0 {
		i.WrapUp = (time.Duration(d.WrapUpMs) * time.Millisecond).String()
	}
	for o := range v.SignOns(d) {
		i.SignedOn = append(i.SignedOn, &apipb.SignOnInfo{By: o.By, Site: o.Site, EndsMs: v.WallMS(o.DueMs)})
	}
	if sw, ok := v.Switch(d.Switch); ok && sw.Epoch != 0 {
		i.Monitored, i.Verified = v.Reported(d), v.Verified(d)
		if d.Refused && d.RefusedEpoch == sw.Epoch {
			i.Refused = "the switch refuses to monitor it"
		}
		i.Silent = d.Silent > 0 && v.Wanted(d) && !i.Monitored && i.Refused == ""
	}
	for _, a := range d.Agents {
		i.Agents = append(i.Agents, &apipb.AgentInfo{Agent: a.AgentId, Group: a.Group, State: word(agentStates, a.State), Pending: word(agentStates, a.Pending), Reason: a.Reason})
	}
	for _, f := range d.Forwarding {
		i.Forwarding = append(i.Forwarding, &apipb.ForwardInfo{Type: f.Type, On: f.On, Destination: f.Destination})
	}
	return i
}

func setup(i *apipb.DeviceInfo) (*fsmpb.DeviceSetup, error) {
	kind, err := number(deviceKinds, i.Kind, "kind")
	if err != nil {
		return nil, err
	}
	from, err := number(serviceFroms, i.ServiceFrom, "service_from")
	if err != nil {
		return nil, err
	}
	if i.Id == "" {
		return nil, errors.New("a device has no ID")
	}
	wrapUp, err := time.ParseDuration(cmp.Or(i.WrapUp, "0s"))
	if err != nil || wrapUp != 0 && (wrapUp < time.Second || wrapUp > time.Hour) {
		return nil, fmt.Errorf("wrap_up is %.40q: write a time from 1s to 1h, such as 15s", i.WrapUp)
	}
	return &fsmpb.DeviceSetup{
		Id: i.Id, Kind: fsmpb.DeviceKind(kind), Aliases: xsiusers.Join(i.Aliases, i.UserId), ServiceFrom: fsmpb.ServiceFrom(from), OwnerClients: i.OwnerClients, Site: i.Site, DefaultRoute: i.DefaultRoute,
		FurtherRoutes: i.FurtherRoutes, DialledAs: i.DialledAs, DisplayName: i.DisplayName, WrapUpMs: wrapUp.Milliseconds(),
	}, nil
}

var errWrapUpTooNew = fmt.Errorf("wrap_up needs version 0.%d on every node: finish the upgrade first", fsm.LevelQueueWrapUp)

// checkWrapUp fails if the queues of a switch cannot have the setting wrap_up.
func checkWrapUp(v *fsm.State, name string) error {
	if sw, _ := v.Switch(name); sw.GetProtocol() != "asterisk" {
		return fmt.Errorf("wrap_up applies only to Asterisk, and switch %s reports its wrap-up times itself: leave it empty", name)
	}
	if v.Level() < fsm.LevelQueueWrapUp {
		return errWrapUpTooNew
	}
	return nil
}

// PutDevices implements the call of this name: all devices of a request are stored,
// or none.
func (s *Service) PutDevices(ctx context.Context, req *connect.Request[apipb.PutDevicesRequest]) (*connect.Response[apipb.PutDevicesResponse], error) {
	if err := s.catchUpToCompare(ctx, req.Msg.DryRun); err != nil {
		return nil, err
	}
	v := s.o.Replica.View()
	q, r := req.Msg, new(apipb.PutDevicesResponse)
	if len(q.Planned) > 0 {
		if err := provision.CheckRoom(v, q.Planned); err != nil {
			return nil, connect.NewError(connect.CodeFailedPrecondition, err)
		}
		if len(q.Devices) == 0 {
			return connect.NewResponse(r), nil
		}
	}
	if _, ok := v.Switch(q.Switch); !ok {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("switch %q is not configured", q.Switch))
	}
	ids := make([]string, len(q.Devices))
	for i, d := range q.Devices {
		ids[i] = d.Id
	}
	if err := provision.CheckRoom(v, []*apipb.PlannedDevices{{Switch: q.Switch, Ids: ids}}); err != nil {
		return nil, connect.NewError(connect.CodeFailedPrecondition, err)
	}
	put := &fsmpb.PutDevices{Switch: q.Switch}
	for _, i := range q.Devices {
		res := &apipb.DeviceResult{Id: i.Id}
		r.Results = append(r.Results, res)
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		d, err := setup(i)
		if d.GetWrapUpMs() != 0 {
			err = checkWrapUp(v, q.Switch)
		}
		if err == nil {
			res.Warnings, err = provision.CheckDevice(d)
		}
		if err != nil {
			refused(res, err)
			continue
		}
		if res.Result = wouldChange(v, q.Switch, d); res.Result == "created" {
			res.Warnings = append(res.Warnings, lostPrefix(v, q.Switch, d.Id)...)
		}
		put.Devices = append(put.Devices, d)
	}
	if err := fsm.CheckDevices(v, put); err != nil {
		refuseRows(v, put, r.Results, stored.Refusal(err))
	}
	count(r)
	if r.Refused == 0 && r.Created+r.Changed > 0 {
		if err := provision.CheckGrowth(v, put); err != nil {
			return nil, connect.NewError(connect.CodeFailedPrecondition, err)
		}
	}
	if r.Refused == 0 && !q.DryRun && r.Created+r.Changed > 0 {
		// What is accepted and goes on, nothing can stop.
		if err := s.setup.PutDevices(ctx, v, put); err != nil && !errors.Is(err, provision.ErrGoesOn) {
			return nil, connect.NewError(connect.CodeFailedPrecondition, fmt.Errorf("store devices of switch %s: %w", q.Switch, err))
		}
	}
	return connect.NewResponse(r), nil
}

// lostPrefix warns of a new DN that equals an existing one without its leading zeros or plus
// sign, which spreadsheets drop.
func lostPrefix(v *fsm.State, sw, id string) []string {
	for _, prefix := range []string{"+", "0", "00", "000", "0000"} {
		if d, ok := v.Device(sw, prefix+id); ok && d.Provisioned {
			return []string{fmt.Sprintf("%s is a new DN, and %s exists: a spreadsheet may have dropped the leading %q", id, prefix+id, prefix)}
		}
	}
	return nil
}

// refuseRows finds the devices for which all would be refused: those that would be
// alone, or if each would do alone, all.
func refuseRows(v *fsm.State, put *fsmpb.PutDevices, results []*apipb.DeviceResult, all error) {
	alone := make(map[string]error)
	for _, d := range put.Devices {
		if err := fsm.CheckDevices(v, &fsmpb.PutDevices{Switch: put.Switch, Devices: []*fsmpb.DeviceSetup{d}}); err != nil {
			alone[d.Id] = stored.Refusal(err)
		}
	}
	for _, res := range results {
		if err := alone[res.Id]; err != nil {
			refused(res, err)
		} else if len(alone) == 0 {
			refused(res, all)
		}
	}
}

func refused(r *apipb.DeviceResult, err error) { r.Result, r.Error = "refused", err.Error() }

func count(r *apipb.PutDevicesResponse) {
	for _, res := range r.Results {
		switch res.Result {
		case "created":
			r.Created++
		case "changed":
			r.Changed++
		case "unchanged":
			r.Unchanged++
		default:
			r.Refused++
		}
	}
}

func wouldChange(v *fsm.State, sw string, d *fsmpb.DeviceSetup) string {
	old, ok := v.Device(sw, d.Id)
	if !ok || !old.Provisioned {
		return "created"
	}
	if !proto.Equal(fsm.SetupOf(old), d) {
		return "changed"
	}
	return "unchanged"
}

// DeleteDevices implements the call of this name.
func (s *Service) DeleteDevices(ctx context.Context, req *connect.Request[apipb.DeleteDevicesRequest]) (*connect.Response[apipb.DeleteDevicesResponse], error) {
	if err := s.catchUpToCompare(ctx, req.Msg.DryRun); err != nil {
		return nil, err
	}
	v := s.o.Replica.View()
	r := &apipb.DeleteDevicesResponse{}
	var found []*apipb.DeviceResult
	var ids []string
	for _, id := range req.Msg.Ids {
		res := &apipb.DeviceResult{Id: id, Result: "deleted"}
		r.Results = append(r.Results, res)
		if d, ok := v.Device(req.Msg.Switch, id); ok && d.Provisioned {
			found, ids = append(found, res), append(ids, d.Id)
		} else {
			res.Result, res.Error = "refused", "it is not provisioned"
		}
	}
	const perEntry = 250 // DNs: at most 64 KiB of one Raft log entry
	for from := 0; from < len(ids); from += perEntry {
		to := min(from+perEntry, len(ids))
		var err error
		if !req.Msg.DryRun {
			_, err = s.o.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_DeleteDevices{DeleteDevices: &fsmpb.DeleteDevices{Switch: req.Msg.Switch, Devices: ids[from:to]}}})
		}
		for _, res := range found[from:to] {
			if err != nil {
				refused(res, err)
			} else {
				r.Deleted++
			}
		}
	}
	return connect.NewResponse(r), nil
}
