package appserver

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/ciscoserver"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/ged188"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
)

// action is a request in no particular protocol. to is its destination or queue.
type action struct {
	service fsmpb.Service
	call    uint32
	dn, to  string
}

// The calls of newOffice.
const (
	conferenceCall = 1 // of a customer, 1001 and 1002
	internalCall   = 2 // from 1001 to 1003
)

func TestRightsAreTheSameOnEveryListener(t *testing.T) {
	dial := func(dn, to string) action { return action{fsmpb.Service_MAKE_CALL, 0, dn, to} }
	logOn := func(dn, queue string) action { return action{fsmpb.Service_SET_AGENT_STATE, 0, dn, queue} }
	inConference := func(s fsmpb.Service, dn, to string) action { return action{s, conferenceCall, dn, to} }
	for name, c := range map[string]struct {
		may, dns, groups, destinations string
		action
		allowed bool
	}{
		"call from its DN":           {dns: "1002", action: dial("1002", "5550199"), allowed: true},
		"call from another DN":       {dns: "1002", action: dial("1001", "5550199")},
		"call without control":       {may: "monitor", action: dial("1002", "5550199")},
		"call a listed number":       {destinations: "555*", action: dial("1002", "5550199"), allowed: true},
		"call an unlisted number":    {destinations: "555*", action: dial("1002", "9005550199")},
		"call from an unlisted one":  {destinations: "555*", action: dial("9005550199", "5550199")},
		"transfer to a listed one":   {destinations: "555*", action: inConference(fsmpb.Service_SINGLE_STEP_TRANSFER, "1002", "5550199"), allowed: true},
		"transfer to an unlisted":    {destinations: "555*", action: inConference(fsmpb.Service_SINGLE_STEP_TRANSFER, "1002", "9005550199")},
		"transfer for another DN":    {dns: "1002", action: inConference(fsmpb.Service_SINGLE_STEP_TRANSFER, "1001", "1003")},
		"leave a conference":         {dns: "1002", action: inConference(fsmpb.Service_CLEAR_CONNECTION, "1002", ""), allowed: true},
		"drop a colleague":           {dns: "1002", action: inConference(fsmpb.Service_CLEAR_CONNECTION, "1001", "")},
		"drop the customer":          {dns: "1002", action: inConference(fsmpb.Service_CLEAR_CONNECTION, "5550100", "")},
		"end a shared conference":    {dns: "1002", action: inConference(fsmpb.Service_CLEAR_CALL, "1002", "")},
		"end its own conference":     {dns: "1001-1002", action: inConference(fsmpb.Service_CLEAR_CALL, "1002", ""), allowed: true},
		"end a conference of others": {dns: "1003", action: inConference(fsmpb.Service_CLEAR_CALL, "1002", "")},
		"end any conference":         {action: inConference(fsmpb.Service_CLEAR_CALL, "1002", ""), allowed: true},
		"end a call of two":          {dns: "1003", action: action{fsmpb.Service_CLEAR_CALL, internalCall, "1003", ""}, allowed: true},
		"log on at another DN":       {dns: "1002", action: logOn("1001", "7000")},
		"join a queue in groups":     {groups: "7000", action: logOn("1002", "7000"), allowed: true},
		"join one outside groups":    {groups: "7000", action: logOn("1002", "7001")},
		"join an unknown queue":      {groups: "7000", action: logOn("1002", "7999")},
		"join a queue in dns":        {dns: "1002 7000", action: logOn("1002", "7000"), allowed: true},
		"join one outside dns":       {dns: "1002 7000", action: logOn("1002", "7001")},
		"dns has a tenant's queue":   {dns: "1000-1099", action: logOn("1002", "7001"), allowed: true},
	} {
		for listener, send := range map[string]sender{"JSON": sendJSON, "CSTA": sendCSTA, "relayed CSTA": sendCSTA, "GED-188": sendGED188} {
			t.Run(name+"/"+listener, func(t *testing.T) {
				inBubble(t, func(r *rig) {
					r.newOffice(listener == "relayed CSTA")
					list := strings.Fields
					refused := send(r, &fsm.Client{Name: "desk", May: list(c.may), Dns: list(c.dns), Groups: list(c.groups), Destinations: list(c.destinations)}, c.action)
					synctest.Wait()
					var sent *fsmpb.Request
					if len(slices.Collect(r.View().Intents())) > 0 {
						sent = r.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE})
					}
					if isRefused := refused(); c.isDoneBy(sent) != c.allowed || isRefused != (sent == nil) {
						t.Errorf("the switch gets {%v} and refused is %v, but allowed is %v", sent, isRefused, c.allowed)
					}
				})
			})
		}
	}
}

// isDoneBy reports whether a request to the switch, which may be nil, has the action's effect.
func (a action) isDoneBy(r *fsmpb.Request) bool {
	if a.call == internalCall && r.GetService() == fsmpb.Service_CLEAR_CONNECTION {
		return true // it ends with either party
	}
	return r.GetService() == a.service && r.Destination+r.Group == a.to
}

// newOffice adds two calls, the queues 7000 and 7001, and another switch with the queue 1050.
func (r *rig) newOffice(relayed bool) {
	r.provision("7000", fsmpb.DeviceKind_ACD)
	r.provision("7001", fsmpb.DeviceKind_ACD)
	r.event(fsmpb.EventType_ESTABLISHED, "conference", "1001")
	r.event(fsmpb.EventType_ESTABLISHED, "conference", "1002")
	internal := func(e *fsmpb.CallEvent) { e.Calling.Id, e.Called.Id = "1001", "1003" }
	r.event(fsmpb.EventType_ORIGINATED, "internal", "1001", internal)
	r.event(fsmpb.EventType_ESTABLISHED, "internal", "1003", internal)
	for _, name := range []string{grouptest.Switch, "west"} {
		sw := &fsm.Switch{Name: name, Protocol: "csta", Settings: []*fsmpb.Option{{Name: "relay", Value: strconv.FormatBool(relayed)}}}
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: sw}}})
	}
	queue := &fsmpb.PutDevices{Switch: "west", Devices: []*fsmpb.DeviceSetup{{Id: "1050", Kind: fsmpb.DeviceKind_ACD}}}
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: queue}})
}

// sender starts an action as a client. refused waits for the response, and reports whether it denies a right.
type sender func(*rig, *fsm.Client, action) (refused func() bool)

func sendJSON(r *rig, c *fsm.Client, a action) func() bool {
	request := map[fsmpb.Service]string{
		fsmpb.Service_MAKE_CALL:            `POST /v1/calls {"dn":"DN","to":"TO"}`,
		fsmpb.Service_SINGLE_STEP_TRANSFER: `POST /v1/calls/CALL/transfer {"dn":"DN","to":"TO"}`,
		fsmpb.Service_CLEAR_CONNECTION:     `POST /v1/calls/CALL/end {"dn":"DN"}`,
		fsmpb.Service_CLEAR_CALL:           `POST /v1/calls/CALL/end`,
		fsmpb.Service_SET_AGENT_STATE:      `PUT /v1/agents/DN {"state":"logged_on","group":"TO"}`,
	}[a.service]
	token, status := r.client(c), make(chan string, 1)
	go func() { status <- r.do(a.fill(request), token)[:3] }()
	return func() bool { return slices.Contains([]string{"403", "404"}, <-status) }
}

func (a action) fill(template string) string {
	return strings.NewReplacer("CALL", fmt.Sprint(a.call), "DN", a.dn, "TO", a.to).Replace(template)
}

func sendCSTA(r *rig, c *fsm.Client, a action) func() bool {
	const connection = "<callID>CALL</callID><deviceID>DN</deviceID>"
	request := map[fsmpb.Service]string{
		fsmpb.Service_MAKE_CALL:            "<MakeCall><callingDevice>DN</callingDevice><calledDirectoryNumber>TO</calledDirectoryNumber></MakeCall>",
		fsmpb.Service_SINGLE_STEP_TRANSFER: "<SingleStepTransferCall><activeCall>" + connection + "</activeCall><transferredTo>TO</transferredTo></SingleStepTransferCall>",
		fsmpb.Service_CLEAR_CONNECTION:     "<ClearConnection><connectionToBeCleared>" + connection + "</connectionToBeCleared></ClearConnection>",
		fsmpb.Service_CLEAR_CALL:           "<ClearCall><callToBeCleared>" + connection + "</callToBeCleared></ClearCall>",
		fsmpb.Service_SET_AGENT_STATE:      "<SetAgentState><device>DN</device><requestedAgentState>loggedOn</requestedAgentState><group>TO</group></SetAgentState>",
	}[a.service]
	o := setting.Of[cstaserver.Options](nil)
	o.Place, o.StatusFirst = r.s.o.Place, false
	nc := r.connect(c, func(d clients.Deps) (*clients.Listener, error) { return cstaserver.New(o, d, new(cstaserver.Events)) })
	must(nc.Write(must(csta.AppendFrame(nil, 1, []byte(a.fill(request))))))
	return func() bool {
		return strings.Contains(string(must(csta.ReadFrame(bufio.NewReader(nc), nil, csta.MaxSend)).Body), "Violation")
	}
}

func sendGED188(r *rig, c *fsm.Client, a action) func() bool {
	const version, skillGroupNumber = 20, 62
	o := setting.Of[ciscoserver.Options](nil)
	o.Place = r.s.o.Place
	nc := r.connect(c, func(d clients.Deps) (*clients.Listener, error) { return ciscoserver.New(o, d) })
	in := bufio.NewReader(nc)
	send := func(t ged188.Type, fixed any, fields ...ged188.Field) {
		must(nc.Write(must(ged188.Append(nil, version, t, fixed, fields...))))
	}
	receive := func() ged188.Type {
		for {
			t, _, err := ged188.ReadFrame(in, nil)
			if must(t, err) != ged188.TypeSystemEvent {
				return t
			}
		}
	}
	open := &ged188.OpenReq{VersionNumber: version, IdleTimeout: ged188.None, ServiceRequested: ged188.ServiceClientControl}
	send(ged188.TypeOpenReq, open, ged188.Text(ged188.TagClientID, "desk"), ged188.Field{Tag: ged188.TagClientPassword})
	if t := receive(); t != ged188.TypeOpenConf {
		r.t.Fatalf("the response to OPEN_REQ is %v", t)
	}
	dn, to := ged188.Text(ged188.TagAgentInstrument, a.dn), ged188.Text(ged188.TagDialedNumber, a.to)
	switch a.service {
	case fsmpb.Service_MAKE_CALL:
		send(ged188.TypeMakeCallReq, new(ged188.MakeCall), dn, to)
	case fsmpb.Service_SINGLE_STEP_TRANSFER:
		calls := ged188.TwoConnections{ActiveConnectionCallID: a.call, HeldConnectionCallID: ged188.None}
		send(ged188.TypeTransferCallReq, &ged188.Transfer{TwoConnections: calls}, dn, to)
	case fsmpb.Service_CLEAR_CONNECTION:
		send(ged188.TypeClearConnectionReq, &ged188.Connection{ConnectionCallID: a.call}, dn)
	case fsmpb.Service_CLEAR_CALL:
		send(ged188.TypeClearCallReq, &ged188.Connection{ConnectionCallID: a.call}, dn)
	case fsmpb.Service_SET_AGENT_STATE:
		group := ged188.Long(skillGroupNumber, uint32(must(strconv.Atoi(a.to))))
		send(ged188.TypeSetAgentStateReq, &ged188.SetAgentState{AgentState: ged188.AgentLogin, NumSkillGroups: 1}, dn, group)
	}
	return func() bool {
		return slices.Contains([]ged188.Type{ged188.TypeControlFailureConf, ged188.TypeFailureConf}, receive())
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// connect starts a CSTA or Cisco listener, and connects to it as a client.
func (r *rig) connect(c *fsm.Client, listen func(clients.Deps) (*clients.Listener, error)) net.Conn {
	c.Addresses = []string{"192.0.2.1"}
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: c}}})
	logger := hclog.NewNullLogger()
	progress := clients.NewProgress(r.PBX, logger)
	l := must(listen(clients.Deps{
		Node: "n1", Log: r.PBX, Replica: r.PBX, Role: steadyLeader{}, Nodes: steadyLeader{}, Progress: progress, Gaps: new(clients.Gaps),
		Backlog: clients.NewBacklog(), Notices: connlimit.NewNotices(16), Metrics: prometheus.NewRegistry(), Failover: must(failover.New(nil)),
		Pressure: clients.NewPressure(func() time.Duration { return 0 }, func() bool { return true }),
		Trace:    trace.New(1 << 10), Logger: logger, Forgets: func(string) bool { return false },
	}))
	pipes := grouptest.NewPipes()
	var running sync.WaitGroup
	running.Go(func() { progress.Run(r.t.Context()) })
	running.Go(func() { _ = l.Serve(r.t.Context(), pipes) })
	r.t.Cleanup(running.Wait)
	nc := pipes.Dial(c.Addresses[0])
	r.t.Cleanup(func() { _ = nc.Close() })
	_ = nc.SetDeadline(time.Now().Add(time.Minute))
	return nc
}

// steadyLeader is a node that leads a healthy cluster.
type steadyLeader struct{}

func (steadyLeader) Leading() bool                             { return true }
func (steadyLeader) LeaderKnown() bool                         { return true }
func (steadyLeader) Live() bool                                { return true }
func (steadyLeader) Changed() <-chan struct{}                  { return nil }
func (steadyLeader) Ended(string) bool                         { return false }
func (steadyLeader) Vital(context.Context, string) crash.Vital { return crash.Alive }
