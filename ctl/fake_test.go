package ctl

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// fake is a node with a little of everything. Its answers may be changed before
// it is asked.
type fake struct {
	apipbconnect.UnimplementedOperatorHandler
	status   *apipb.StatusResponse
	links    *apipb.LinksResponse
	calls    []*apipb.CallInfo
	monitors []*apipb.MonitorInfo
	sessions []*apipb.SessionInfo
	intents  []*apipb.IntentInfo
	alarms   []*apipb.AlarmInfo
	fail     map[string]error // by method
	watch    func(context.Context, *apipb.WatchRequest, func(*apipb.WatchEvent) error) error
	resync   func(context.Context, *apipb.ResyncRequest, func(*apipb.ResyncProgress) error) error
	pageSize int // of lists, at most; 0: what is asked for

	mu      sync.Mutex
	devices map[string]*apipb.DeviceInfo // by switch/ID
	puts    []*apipb.PutDevicesRequest
	asked   []string // methods
}

func (f *fake) enter(method string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked = append(f.asked, method)
	return f.fail[method]
}

func (f *fake) times(method string) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	n := 0
	for _, m := range f.asked {
		if m == method {
			n++
		}
	}
	return n
}

// changes counts the requests that changed devices.
func (f *fake) changes() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.puts)
}

func answer[R any](r *R, err error) (*connect.Response[R], error) {
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(r), nil
}

// Status adds a verdict that lists the findings, unless the test has set one or the request is local.
func (f *fake) Status(_ context.Context, q *connect.Request[apipb.StatusRequest]) (*connect.Response[apipb.StatusResponse], error) {
	err := f.enter("Status")
	if f.status.Verdict != nil || q.Msg.Local {
		return answer(f.status, err)
	}
	r := proto.CloneOf(f.status)
	r.Verdict = &apipb.Verdict{HealthWithClients: r.Health, Settled: true}
	for _, found := range r.Findings {
		if found.Name == "switch_on_trial" {
			r.Verdict.Trials = append(r.Verdict.Trials, found)
		}
		if found.Health == "ok" {
			r.Verdict.Notes = append(r.Verdict.Notes, found)
		} else {
			r.Verdict.Problems = append(r.Verdict.Problems, &apipb.Problem{Finding: found})
		}
	}
	return answer(r, err)
}

func (f *fake) Alarms(context.Context, *connect.Request[apipb.AlarmsRequest]) (*connect.Response[apipb.AlarmsResponse], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return answer(&apipb.AlarmsResponse{Applied: f.applied(), Alarms: slices.Clone(f.alarms)}, nil)
}

func (f *fake) Links(context.Context, *connect.Request[apipb.LinksRequest]) (*connect.Response[apipb.LinksResponse], error) {
	return answer(f.links, f.enter("Links"))
}

func (f *fake) ChangeLink(_ context.Context, q *connect.Request[apipb.ChangeLinkRequest]) (*connect.Response[apipb.ChangeLinkResponse], error) {
	if err := f.enter("ChangeLink"); err != nil {
		return nil, err
	}
	r := &apipb.ChangeLinkResponse{Link: q.Msg.Link, Switch: "pbx1", Node: cmp.Or(q.Msg.Node, "n1"), Active: "pbx1-a"}
	switch {
	case q.Msg.Link == "pbx9":
		return nil, api.Refused("link pbx9 is disabled: enable it first")
	case q.Msg.Action == apipb.ChangeLinkRequest_SWITCH:
		r.Active = q.Msg.Link
	case q.Msg.Action == apipb.ChangeLinkRequest_DISABLE && q.Msg.Link == "pbx1-a":
		r.Active = ""
	case q.Msg.Action == apipb.ChangeLinkRequest_ENABLE:
		r.Already = true
	}
	return answer(r, nil)
}

func (f *fake) Failover(context.Context, *connect.Request[apipb.FailoverRequest]) (*connect.Response[apipb.FailoverResponse], error) {
	return answer(&apipb.FailoverResponse{
		Applied: f.applied(), Unreachable: []string{"n2"},
		GapHistory: &apipb.GapHistory{
			Gaps: []*apipb.GapInfo{
				{Switch: "pbx1", FromMs: 1789999999900, ToMs: 1790000001200, Cause: "crash", Devices: 3},
				{Switch: "pbx1", FromMs: 1790000060000, Cause: "no_link", Detail: "connection refused", Devices: 40},
			},
			ClientLosses: []*apipb.AlarmInfo{{
				Id: 4, Name: "client_lost_events", Object: "primary", Health: "degraded", RaisedMs: 1790000030000, ClearedMs: 1790000030000,
				Text: "client primary may have lost events of switch pbx1: the client's earlier monitor has expired",
			}},
		},
		History: []*apipb.PastFailover{
			{Node: "n2", Term: 5, Kind: "start", BeganMs: 1789990000000},
			{Node: "n3", Term: 6, Kind: "planned", BeganMs: 1789999000000, Previous: "n2", PauseUs: 9100, Gaps: []*apipb.FailoverGap{{Switch: "pbx1"}}},
			{Node: "n1", Term: 7, Kind: "crash", BeganMs: 1790000000000, Previous: "n3", PauseUs: 15300, Gaps: []*apipb.FailoverGap{{Switch: "pbx1", Devices: 3}}},
		},
		Failover: &apipb.FailoverInfo{Node: "n1", Term: 7, Kind: "crash", Gaps: []*apipb.FailoverGap{{Switch: "pbx1", Devices: 3}}, BeganMs: 1790000000000, Steps: []*apipb.FailoverStep{
			{Step: "stream ended"}, {Step: "process found ended", AfterUs: 1100}, {Step: "majority agreed", AfterUs: 2500},
			{Step: "elected", AfterUs: 9800}, {Step: "log applied", AfterUs: 12000}, {Step: "link claimed", Switch: "pbx1", AfterUs: 15300},
		}},
	}, f.enter("Failover"))
}

func (f *fake) TransferLeader(_ context.Context, q *connect.Request[apipb.TransferLeaderRequest]) (*connect.Response[apipb.TransferLeaderResponse], error) {
	if err := f.enter("TransferLeader"); err != nil {
		return nil, err
	}
	to := q.Msg.To
	switch to {
	case "":
		to = "n2"
	case "n1":
		return answer(&apipb.TransferLeaderResponse{From: "n1", To: "n1", Already: true}, nil)
	case "n3":
		return nil, api.Refused("n3 is 2,500 entries behind: wait until linkctl members shows it caught up")
	}
	return answer(&apipb.TransferLeaderResponse{From: "n1", To: to}, nil)
}

func (f *fake) RemoveMember(_ context.Context, q *connect.Request[apipb.RemoveMemberRequest]) (*connect.Response[apipb.RemoveMemberResponse], error) {
	if err := f.enter("RemoveMember"); err != nil {
		return nil, err
	}
	if q.Msg.Id == "n2" && !q.Msg.Force {
		return nil, api.Refused("without n2, only 1 of 2 voters respond, which is not a quorum: start the others first")
	}
	return answer(&apipb.RemoveMemberResponse{Id: q.Msg.Id, Voters: 3, Already: q.Msg.Id == "n9", Members: []string{"n1", "n2", "n3"}}, nil)
}

func (f *fake) DrainMember(_ context.Context, q *connect.Request[apipb.DrainMemberRequest]) (*connect.Response[apipb.DrainMemberResponse], error) {
	if err := f.enter("DrainMember"); err != nil {
		return nil, err
	}
	return answer(&apipb.DrainMemberResponse{Id: q.Msg.Id, Leader: "n1", Already: q.Msg.Id == "n3"}, nil)
}

func (f *fake) applied() *apipb.Applied { return f.status.Applied }

// page is rows[after:] cut to size.
func page[T any](f *fake, rows []T, after uint64, size uint32) (out []T, next uint64) {
	rows = rows[min(after, uint64(len(rows))):]
	n := int(size)
	if f.pageSize > 0 {
		n = min(n, f.pageSize)
	}
	if n == 0 || n >= len(rows) {
		return rows, 0
	}
	return rows[:n], after + uint64(n)
}

func (f *fake) Calls(_ context.Context, q *connect.Request[apipb.CallsRequest]) (*connect.Response[apipb.CallsResponse], error) {
	if err := f.enter("Calls"); err != nil {
		return nil, err
	}
	rows := slices.DeleteFunc(slices.Clone(f.calls), func(k *apipb.CallInfo) bool {
		has := slices.ContainsFunc(k.Parties, func(p *apipb.PartyInfo) bool { return p.Device == q.Msg.Device })
		return q.Msg.Id != 0 && q.Msg.Id != k.Id || q.Msg.Switch != "" && q.Msg.Switch != k.Switch || q.Msg.Device != "" && !has
	})
	rows, next := page(f, rows, q.Msg.After, q.Msg.PageSize)
	return answer(&apipb.CallsResponse{Applied: f.applied(), Calls: rows, Next: next}, nil)
}

func (f *fake) Monitors(_ context.Context, q *connect.Request[apipb.MonitorsRequest]) (*connect.Response[apipb.MonitorsResponse], error) {
	if err := f.enter("Monitors"); err != nil {
		return nil, err
	}
	rows := slices.DeleteFunc(slices.Clone(f.monitors), func(m *apipb.MonitorInfo) bool {
		return q.Msg.Session != 0 && q.Msg.Session != m.Session || q.Msg.Switch != "" && q.Msg.Switch != m.Switch || q.Msg.Device != "" && q.Msg.Device != m.Device
	})
	rows, next := page(f, rows, q.Msg.After, q.Msg.PageSize)
	return answer(&apipb.MonitorsResponse{Applied: f.applied(), Monitors: rows, Next: next}, nil)
}

func (f *fake) Sessions(_ context.Context, q *connect.Request[apipb.SessionsRequest]) (*connect.Response[apipb.SessionsResponse], error) {
	rows := slices.DeleteFunc(slices.Clone(f.sessions), func(s *apipb.SessionInfo) bool { return q.Msg.Switch != "" && q.Msg.Switch != s.Switch })
	return answer(&apipb.SessionsResponse{Applied: f.applied(), Sessions: rows}, f.enter("Sessions"))
}

func (f *fake) Sites(context.Context, *connect.Request[apipb.SitesRequest]) (*connect.Response[apipb.SitesResponse], error) {
	return answer(&apipb.SitesResponse{Applied: f.applied(), DnsWithoutSite: 196, CallsWithoutSite: 1, Sites: []*apipb.SiteInfo{
		{Name: "berlin", Nodes: []string{"n1", "n2"}, Links: []string{"pbx1-a"}, Switches: []string{"pbx1"}, Dns: 3, Calls: 2},
		{Name: "oslo", Nodes: []string{"n3"}, CutOff: true, Dns: 1, OutOfService: 1},
	}}, f.enter("Sites"))
}

func (f *fake) Intents(context.Context, *connect.Request[apipb.IntentsRequest]) (*connect.Response[apipb.IntentsResponse], error) {
	return answer(&apipb.IntentsResponse{Applied: f.applied(), Intents: f.intents}, f.enter("Intents"))
}

func (f *fake) Devices(_ context.Context, q *connect.Request[apipb.DevicesRequest]) (*connect.Response[apipb.DevicesResponse], error) {
	if err := f.enter("Devices"); err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	var rows []*apipb.DeviceInfo
	r := &apipb.DevicesResponse{Applied: f.applied()}
	for _, key := range slices.Sorted(maps.Keys(f.devices)) {
		d := f.devices[key]
		named := q.Msg.Id == "" || d.Id == q.Msg.Id || slices.Contains(d.Aliases, q.Msg.Id)
		if key > q.Msg.After && named && (q.Msg.Switch == "" || d.Switch == q.Msg.Switch) {
			rows = append(rows, d)
		}
	}
	rows, more := page(f, rows, 0, q.Msg.PageSize)
	if more != 0 {
		last := rows[len(rows)-1]
		r.Next = last.Switch + "/" + last.Id
	}
	r.Devices = rows
	return answer(r, nil)
}

// configuration is the part of a device that PutDevices sets.
func configuration(d *apipb.DeviceInfo) *apipb.DeviceInfo {
	return &apipb.DeviceInfo{Switch: d.Switch, Id: d.Id, Kind: d.Kind, Aliases: d.Aliases, ServiceFrom: d.ServiceFrom, Site: d.Site,
		DefaultRoute: d.DefaultRoute, OwnerClients: d.OwnerClients, FurtherRoutes: d.FurtherRoutes, DialledAs: d.DialledAs, DisplayName: d.DisplayName, UserId: d.UserId, Provisioned: d.Provisioned}
}

func (f *fake) PutDevices(_ context.Context, q *connect.Request[apipb.PutDevicesRequest]) (*connect.Response[apipb.PutDevicesResponse], error) {
	if err := f.enter("PutDevices"); err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if q.Msg.Switch == "unknown" {
		return nil, connect.NewError(connect.CodeNotFound, nil)
	}
	if !q.Msg.DryRun {
		f.puts = append(f.puts, q.Msg)
	}
	r := &apipb.PutDevicesResponse{}
	for _, d := range q.Msg.Devices {
		key := q.Msg.Switch + "/" + d.Id
		old, result := f.devices[key], &apipb.DeviceResult{Id: d.Id}
		switch {
		case d.Kind == "trunk":
			result.Result, result.Error = "refused", "this switch has no trunks"
			r.Refused++
		case old == nil:
			result.Result = "created"
			r.Created++
		case proto.Equal(configuration(old), configuration(d)):
			result.Result = "unchanged"
			r.Unchanged++
		default:
			result.Result = "changed"
			r.Changed++
		}
		if !q.Msg.DryRun && result.Result != "refused" {
			f.devices[key] = configuration(d)
		}
		r.Results = append(r.Results, result)
	}
	return answer(r, nil)
}

func (f *fake) DeleteDevices(_ context.Context, q *connect.Request[apipb.DeleteDevicesRequest]) (*connect.Response[apipb.DeleteDevicesResponse], error) {
	if err := f.enter("DeleteDevices"); err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	r := &apipb.DeleteDevicesResponse{}
	for _, id := range q.Msg.Ids {
		key := q.Msg.Switch + "/" + id
		d, result := f.devices[key], &apipb.DeviceResult{Id: id, Result: "deleted"}
		switch {
		case d == nil:
			result.Result = "absent"
		case len(d.Calls) > 0:
			result.Result, result.Error = "refused", "it is in call "+number(d.Calls[0])
		default:
			r.Deleted++
			if !q.Msg.DryRun {
				delete(f.devices, key)
			}
		}
		r.Results = append(r.Results, result)
	}
	return answer(r, nil)
}

func (f *fake) Resync(ctx context.Context, q *connect.Request[apipb.ResyncRequest], s *connect.ServerStream[apipb.ResyncProgress]) error {
	if err := f.enter("Resync"); err != nil {
		return err
	}
	if f.resync != nil {
		return f.resync(ctx, q.Msg, s.Send)
	}
	if q.Msg.FollowOnly {
		return nil
	}
	total := uint64(200)
	if q.Msg.Device != "" {
		total = 1
	}
	for _, p := range []*apipb.ResyncProgress{
		{Switch: "pbx1", Total: total},
		{Switch: "pbx1", Total: total, Done: total / 2, Cleared: 1},
		{Switch: "pbx1", Total: total, Done: total, Cleared: 2, Found: 1, Finished: true},
	} {
		if err := s.Send(p); err != nil {
			return err
		}
	}
	return nil
}

func (f *fake) Actions(_ context.Context, _ *connect.Request[apipb.ActionsRequest], s *connect.ServerStream[apipb.ActionInfo]) error {
	return errors.Join(f.enter("Actions"),
		s.Send(&apipb.ActionInfo{Id: 7, TimeMs: now - 60_000, Who: "ada", From: "10.3.0.7:51200", Node: "n2", What: "TransferLeader to=n1", Outcome: "done"}),
		s.Send(&apipb.ActionInfo{Id: 8, TimeMs: now, Who: "root", From: "n1", Node: "n1", What: "RemoveMember id=n2", Outcome: "failed: without n2 1 of 2 voters answers"}),
	)
}

func (f *fake) Apply(_ context.Context, q *connect.Request[apipb.ApplyRequest]) (*connect.Response[apipb.ApplyResponse], error) {
	r := &apipb.ApplyResponse{Applied: f.applied(), MadeFor: 17}
	switch {
	case strings.Contains(q.Msg.Text, "swtch"):
		r.Errors = []string{q.Msg.Name + `:1:1: the file has no block "swtch": did you mean switch?`}
	case q.Msg.Text != "":
		r.Changes = []*apipb.SetupChange{
			{Action: "change", What: `switch "pbx1" link "pbx1-a"`, How: `address "10.1.0.1:5000" -> "10.1.7.1:5000"`},
			{Action: "add", What: `switch "pbx1" dn 2100 to 2199 (100)`},
		}
	}
	if !q.Msg.DryRun && q.Msg.MadeFor != 17 {
		return nil, api.Refused("the configuration changed after the differences were computed: review them and try again")
	}
	return answer(r, f.enter("Apply"))
}

func (f *fake) Export(context.Context, *connect.Request[apipb.ExportRequest]) (*connect.Response[apipb.ExportResponse], error) {
	return answer(&apipb.ExportResponse{Applied: f.applied(), Text: "switch \"pbx1\" {\n  link \"pbx1-a\" {\n    address = \"10.1.0.1:5000\"\n  }\n}\n"}, f.enter("Export"))
}

func (f *fake) Tokens(context.Context, *connect.Request[apipb.TokensRequest]) (*connect.Response[apipb.TokensResponse], error) {
	return answer(&apipb.TokensResponse{Applied: f.applied(), Tokens: []*apipb.TokenInfo{
		{Name: "ada", Role: "operator", State: "valid", MadeMs: now - 86400_000, EndsMs: now + 89*86400_000},
		{Name: "bob", Role: "reader", State: "revoked", MadeMs: now - 3600_000, EndsMs: now + 86400_000},
	}}, f.enter("Tokens"))
}

func (f *fake) CreateToken(_ context.Context, q *connect.Request[apipb.CreateTokenRequest]) (*connect.Response[apipb.CreateTokenResponse], error) {
	return answer(&apipb.CreateTokenResponse{Token: "holdline_o9cVcgmIWKjIuWnGn4dJdZSHeqkrlQz1lxXqM8PjO1zV1JmhHdPMjMw4eqVOsEoC",
		Info: &apipb.TokenInfo{Name: q.Msg.Name, Role: q.Msg.Role, State: "valid", MadeMs: now, EndsMs: now + int64(q.Msg.Days)*86400_000}}, f.enter("CreateToken"))
}

func (f *fake) RevokeToken(_ context.Context, q *connect.Request[apipb.RevokeTokenRequest]) (*connect.Response[apipb.RevokeTokenResponse], error) {
	return answer(&apipb.RevokeTokenResponse{Name: q.Msg.Name}, f.enter("RevokeToken"))
}

func (f *fake) Watch(ctx context.Context, q *connect.Request[apipb.WatchRequest], s *connect.ServerStream[apipb.WatchEvent]) error {
	if err := f.enter("Watch"); err != nil {
		return err
	}
	if f.watch == nil {
		return connect.NewError(connect.CodeInvalidArgument, errors.New("no feed in this test"))
	}
	return f.watch(ctx, q.Msg, s.Send)
}

// now is the log's time in everything that the fake says: 2026-05-04 10:20:30.123 UTC.
const now = 1777890030123

func newFake() *fake {
	f := &fake{fail: map[string]error{}, devices: map[string]*apipb.DeviceInfo{}}
	f.status = &apipb.StatusResponse{
		Applied: &apipb.Applied{Node: "n1", Index: 184201, Term: 7, TimeMs: now, Position: "184201.2", ClusterId: "c-5f21", IsLeader: true},
		Leader:  "n1", LeaderAddress: "10.0.0.1:7500", Calls: 2, Sessions: 2, Monitors: 3, Intents: 1, Level: 1, Ready: true, Version: "v1.0.0",
		Members: []*apipb.Member{
			member("n1", "berlin", "leader", 184201, 0),
			member("n2", "berlin", "follower", 184201, 0),
			member("n3", "munich", "follower", 184199, 2),
		},
		Switches: []*apipb.SwitchStatus{{Name: "pbx1", Protocol: "csta", Status: "normal", Link: "pbx1-a", Epoch: 12, Devices: 200, Monitored: 200, Calls: 2, SinceMs: now - 3*3600_000, Node: "n1", PeripheralId: 5000, Standby: "hot", Covered: 200}},
		Survival: &apipb.Survival{
			Text:   "Survives the loss of any node or link without losing events, but the loss of site berlin would leave no quorum: spread the voters over three sites.",
			Losses: []*apipb.Loss{{Kind: "site", Name: "berlin", Switches: []string{"pbx1"}, Devices: 200, Remedy: "spread the voters over three sites"}},
		},
		Counters: []*apipb.Counter{{Name: "facts_applied", Value: 90210}, {Name: "replayed_events", Value: 3}},
	}
	f.links = &apipb.LinksResponse{Applied: f.status.Applied, Links: []*apipb.LinkInfo{
		{Name: "pbx1-a", Switch: "pbx1", Node: "n1", Address: "10.1.0.1:5000", Priority: 1, State: "active", Epoch: 12, SinceMs: now - 3*3600_000, SystemStatus: "normal", InFlight: 1, Facts: 90210, Requests: 4100, RoundTripUs: 1830, Monitors: 200, Losses: 2, FailedMs: now - 4*3600_000, Via: "n3"},
		{Name: "pbx1-a", Switch: "pbx1", Node: "n2", Address: "10.1.0.1:5000", Priority: 1, State: "standby", SinceMs: now - 2*86400_000, SystemStatus: "normal", RoundTripUs: 1900},
		{Name: "pbx1-b", Switch: "pbx1", Node: "n3", Address: "10.1.0.2:5000", Priority: 2, State: "standby", SinceMs: now - 95_000, SystemStatus: "normal", RoundTripUs: 7420,
			Matched: 90208, Missing: 2, Difference: "DELIVERED at DN 1042 never came", DifferenceAtMs: now - 60_000},
	}}
	f.status.Health, f.status.Links = "ok", f.links.Links
	f.alarms = []*apipb.AlarmInfo{
		{Id: 6, Name: "link_lost", Object: "pbx1-b", Health: "degraded", Text: "link pbx1-b of switch pbx1 on n1 and n3 is down: no route to host", Todo: "linkctl links", RaisedMs: now - 3600_000, ClearedMs: now - 95_000},
		{Id: 7, Name: "disk_nearly_full", Object: "n2", Health: "degraded", Text: "n2 has 901 MiB of 20470 MiB free on its data disk", Todo: "free disk space under /var/lib/holdline on that node: it exits if it cannot write its Raft log", RaisedMs: now - 600_000},
	}
	f.calls = []*apipb.CallInfo{
		{Id: 4711, Switch: "pbx1", Names: []*apipb.CallName{{Link: "pbx1-a", Call: "0x1F"}, {Link: "pbx1-b", Call: "91"}}, Linkage: "gcl-9",
			Parties: []*apipb.PartyInfo{{Device: "+4930555", State: "connected", SinceMs: now - 61_000}, {Device: "2001", State: "hold", SinceMs: now - 5_000}},
			Calling: "+4930555", Called: "1800", BeganMs: now - 75_000, ChangedMs: now - 5_000, Verified: true, Version: 9, Correlator: []byte("c17"), UserData: []byte("name=\x1b[31mEve\xff"),
			Variables: []*apipb.VariableInfo{{Name: "CallVariable1", Value: []byte("gold")}, {Name: "user.order[0]", Value: []byte("4711")}}},
		{Id: 4712, Switch: "pbx1", Names: []*apipb.CallName{{Link: "pbx1-a", Call: "0x20"}},
			Parties: []*apipb.PartyInfo{{Device: "2001", State: "connected", SinceMs: now - 5_000}, {Device: "2002", State: "alerting", SinceMs: now - 4_000}},
			Calling: "2001", Called: "2002", BeganMs: now - 5_000, ChangedMs: now - 4_000, Late: true, LinkedTo: 4711, Version: 3},
	}
	for _, d := range []*apipb.DeviceInfo{
		{Switch: "pbx1", Id: "1800", Kind: "acd", Service: "InSrv", Provisioned: true, DefaultRoute: "2001", Site: "berlin", Monitors: 1, Monitored: true, Verified: true},
		{Switch: "pbx1", Id: "2001", Kind: "station", Aliases: []string{"+493012342001", "sip:2001@example.com"}, ServiceFrom: "switch", Site: "berlin", Provisioned: true, Service: "InSrv", Owner: "berlin",
			Agents: []*apipb.AgentInfo{{Agent: "a17", Group: "sales", State: "busy", Pending: "notReady", Reason: "lunch"}}, Dnd: true,
			Forwarding: []*apipb.ForwardInfo{{Type: "forwardNoAns", On: true, Destination: "2002"}, {Type: "forwardBusy"}},
			Calls:      []uint64{4711, 4712}, Monitors: 2, Monitored: true, Verified: true, OwnerClients: []string{"ts|a", `ts\b`}},
		{Switch: "pbx1", Id: "2002", Kind: "station", Provisioned: true, Service: "OOS", OutBecause: "the switch reports it out of service", Refused: "operation/invalidDeviceID"},
		{Switch: "pbx1", Id: "2004", Kind: "station", Provisioned: true, ServiceFrom: "register", Service: "InSrv", Owner: "oslo", DialledAs: []string{"berlin:82004"},
			SignedOn: []*apipb.SignOnInfo{{By: "sip:2004@10.3.0.7:5060", Site: "oslo", EndsMs: now + 1_200_000}}, Monitored: true, Verified: true},
		{Switch: "pbx1", Id: "T900", Kind: "trunk", Service: "InSrv", Verified: true},
	} {
		f.devices[d.Switch+"/"+d.Id] = d
	}
	f.sessions = []*apipb.SessionInfo{
		{Id: 3, Switch: "pbx1", Identity: "cert:ts-a", Name: "ts-a", Edition: 5, Explicit: true, Node: "n1", Peer: "10.2.0.1:40112", Attached: true, Delivered: "184201.1", Behind: 1, Resumed: 2, Monitors: 2, OpenedMs: now - 86400_000},
		{Id: 4, Switch: "pbx1", Identity: "addr:10.2.0.2", Edition: 3, Delivered: "184180.3", Behind: 44, Monitors: 1, OpenedMs: now - 7200_000, EndsMs: now + 42_000},
		{Id: 5, Switch: "pbx1", Identity: "client:desktops#cti/2002", Name: "desktops", Seat: "cti/2002", Edition: 24, Node: "n2", Peer: "10.3.0.7:51044", Attached: true, Delivered: "184202.1", Monitors: 1, OpenedMs: now - 600_000},
	}
	f.monitors = []*apipb.MonitorInfo{
		{Xref: 101, Session: 3, Client: "ts-a", Switch: "pbx1", Device: "2001", Type: "device", Filter: "-", Claimed: true, Upstream: true, State: "active"},
		{Xref: 102, Session: 3, Client: "ts-a", Switch: "pbx1", Call: 4711, Type: "call", Claimed: true, Upstream: true, State: "active"},
		{Xref: 205, Session: 4, Client: "addr:10.2.0.2", Switch: "pbx1", Device: "2001", Type: "device", State: "unclaimed"},
	}
	f.intents = []*apipb.IntentInfo{
		{Id: 900, Session: 3, Switch: "pbx1", Service: "MakeCall", Device: "2002", Term: 7, DueMs: now + 3_000, Sent: true},
		{Id: 899, Session: 4, Switch: "pbx1", Service: "HoldCall", Device: "2001", Term: 6, DueMs: now - 1_000, Overdue: true},
	}
	return f
}

func member(id, site, state string, applied, behind uint64) *apipb.Member {
	n := strings.TrimPrefix(id, "n")
	return &apipb.Member{Id: id, Site: site, Address: "10.0.0." + n + ":7400", ApiAddress: "10.0.0." + n + ":7500", HttpAddress: "10.0.0." + n + ":7600",
		State: state, Voter: true, Applied: applied, LastIndex: applied, Behind: behind, Version: "v1.0.0", Hash: "9f86d081884c7d65", HashIndex: 183296, BootId: "b" + n, Leader: "n1", Term: 7, SinceMs: now - 26*3600_000}
}

// breaksAfter is a node that fails after n batches.
type breaksAfter struct {
	*fake
	n    int
	then func(context.Context) error
}

func (b *breaksAfter) PutDevices(ctx context.Context, q *connect.Request[apipb.PutDevicesRequest]) (*connect.Response[apipb.PutDevicesResponse], error) {
	if !q.Msg.DryRun && b.changes() >= b.n {
		if b.then != nil {
			return nil, b.then(ctx)
		}
		return nil, connect.NewError(connect.CodeInternal, errors.New("the disk is full"))
	}
	return b.fake.PutDevices(ctx, q)
}
