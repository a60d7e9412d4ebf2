package drill

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
	"github.com/holdline/holdline/linkd/testkit/realpbx/freeswitchtest"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
	"github.com/holdline/holdline/transport/api/apipb"
)

// newFreeSWITCH lays out the program that FREESWITCH names, or skips the test.
func newFreeSWITCH(t *testing.T, fail func(string, ...any)) *freeswitchtest.PBX {
	program := os.Getenv("FREESWITCH")
	if program == "" {
		t.Skip("FREESWITCH names no FreeSWITCH")
	}
	pbx, err := freeswitchtest.New(program, t.TempDir(), fail)
	must(t, err)
	t.Cleanup(func() {
		if pbx.Close(); t.Failed() {
			t.Log(pbx.Log())
		}
	})
	return pbx
}

// freeSWITCHOptions are those of a cluster that serves the call centre's tenant.
func freeSWITCHOptions(t *testing.T) SceneOptions {
	o := SceneOptions{Linkd: linkd, Dir: t.TempDir(), Agents: len(asterisktest.CallCentre().Stations), Serve: "any", Listeners: []string{"tservers"}, Apps: true}
	var err error
	o.Settings, err = fixture.FreeSWITCHSettings(o.Dir, freeswitchtest.Domain, freeswitchtest.Password)
	must(t, err)
	return o
}

func startCluster(t *testing.T, o SceneOptions, link string) *Cluster {
	cluster, err := newCluster(o, []string{link})
	must(t, err)
	t.Cleanup(func() {
		if cluster.Stop(); t.Failed() {
			(&stage{t: t}).showLogs(o.Dir)
		}
	})
	must(t, cluster.Start(t.Context()))
	return cluster
}

// phoneFlows are the calls that the people at a FreeSWITCH's phones make. None enters a queue twice,
// because the CDR has only a channel's last visit.
var phoneFlows = []flow{
	{name: "queue", dial: "7000"},
	{name: "second queue", dial: "7001"},
	{name: "impatient", dial: "7000", caller: hangsUpAfter(600, 2500), phones: []phoneStep{ignore}},
	{name: "declined by the first agent", dial: "7001", phones: []phoneStep{decline}},
	{name: "abandoned in an unstaffed queue", dial: "7002", caller: hangsUpAfter(1500, 6000)},
	{name: "blind transfer into a queue", dial: "1021", phones: []phoneStep{blindTransfer("7000")}},
	{name: "blind transfer by an agent", dial: "7001", phones: []phoneStep{blindTransfer("1020")}},
	{name: "attended transfer by an agent", dial: "7000", phones: []phoneStep{attendedTransfer("1022")}},
	{name: "attended transfer", dial: "1021", phones: []phoneStep{attendedTransfer("1022")}},
	{name: "direct", dial: "1020"},
	{name: "held", dial: "1018", phones: []phoneStep{holdAndRetrieve}},
	{name: "missed", dial: asterisktest.AbsentDN, caller: hangsUpAfter(1000, 2500)},
	{name: "busy", dial: "1021", phones: []phoneStep{decline}},
	{name: "ring group", dial: asterisktest.RingGroup},
	{name: "transfer to a mobile", dial: "1021", phones: []phoneStep{blindTransfer(asterisktest.Mobile)}},
	{name: "internal", from: "1023", dial: "1020"},
	{name: "outbound", from: "1023", dial: asterisktest.Mobile},
	{name: "outbound to a busy number", from: "1022", dial: asterisktest.BusyNumber},
	{name: "outbound in vain", from: "1021", dial: asterisktest.SilentNumber, caller: hangsUpAfter(1000, 2500)},
}

func holdAndRetrieve(c *customer, _ *asterisktest.Phone, l *asterisktest.Leg) {
	for _, on := range []bool{true, false} {
		if c.answers(l) || !on {
			l.Hold(on)
		}
	}
	c.pause(500, 1500)
	c.hangUp(l)
}

// TestRealFreeSWITCHRecords plays CALLERS (300) mixed calls, through phones and through requests, while
// KILLS (20) leaders die. The records and queue figures must agree with FreeSWITCH's CDR, and the clients
// must receive what a control node's do.
func TestRealFreeSWITCHRecords(t *testing.T) {
	pbx := newFreeSWITCH(t, t.Fatalf)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
	t.Cleanup(cancel)
	people := staff(ctx, pbx.Phones)
	must(t, pbx.Start(ctx))
	o := freeSWITCHOptions(t)
	o.Extra = "client \"crm\" {\ntokens = [\"crm\"]\nmay = [\"monitor\", \"control\"]\n}\n"
	cluster := startCluster(t, o, pbx.ESL)
	leader, err := cluster.Leader(ctx)
	must(t, err)
	created, err := leader.operator.CreateToken(ctx, connect.NewRequest(&apipb.CreateTokenRequest{Name: "crm", Role: "application", Days: 1}))
	must(t, err)
	control := startControlNode(ctx, t, cluster, o, []string{pbx.ESL}, append(asterisktest.CallCentre().Stations, "7000", "7001", "7002"))

	app := &application{ctx: ctx, t: t, cluster: cluster, token: created.Msg.Token, executed: map[string]int{}}
	calls, kills := fromEnvironment("CALLERS", 300), fromEnvironment("KILLS", 20)
	must(t, people.playThroughKills(cluster, slices.Concat(phoneFlows, app.flows()), calls, kills, fromEnvironment("CALLS_PER_SECOND", 2)))
	awaitNoChannels(t, pbx)
	callers, err := pbx.ReadLogs()
	must(t, err)
	t.Logf("%d callers in the CDR, through %d leader kills; executed requests: %v", len(callers), kills, app.executed)
	for _, verb := range []string{"calls", "answer", "hold", "retrieve", "transfer", "consult", "end"} {
		if app.executed[verb] == 0 {
			t.Errorf("no request to /%s was executed", verb)
		}
	}
	people.judge(t, cluster, control, callers)
}

// awaitNoChannels waits until FreeSWITCH has destroyed every channel, which follows its CDR.
func awaitNoChannels(t *testing.T, pbx *freeswitchtest.PBX) {
	t.Helper()
	for limit := time.Now().Add(longestCall); ; time.Sleep(200 * time.Millisecond) {
		if status, _ := pbx.API("status"); strings.Contains(status, "\n0 session(s) - peak") {
			return
		}
		if time.Now().After(limit) {
			channels, err := pbx.API("show channels")
			t.Fatalf("FreeSWITCH still has channels: %s, %v", channels, err)
		}
	}
}

// application controls calls through the JSON API of any node.
type application struct {
	ctx     context.Context
	t       *testing.T
	cluster *Cluster
	token   string

	mu       sync.Mutex
	keys     int
	executed map[string]int // requests, by the last element of their path
}

func (a *application) flows() []flow {
	return []flow{
		{name: "dialled by request", caller: a.dials("1019", asterisktest.Mobile)},
		{name: "internal by request", caller: a.dials("1018", "1020")},
		{name: "held by request", dial: "1019", phones: []phoneStep{a.does("answer", "hold", "retrieve", "end")}},
		{name: "an agent's call by request", dial: "7001", phones: []phoneStep{a.does("answer", "end")}},
		{name: "blind transfer by request", dial: "1018", phones: []phoneStep{a.does("answer", "transfer")}},
		{name: "attended transfer by request", dial: "1019", phones: []phoneStep{a.does("answer", "consult", "transfer")}},
	}
}

func (a *application) dials(dn, to string) func(*customer) {
	return func(c *customer) {
		a.post("/v1/calls", map[string]string{"dn": dn, "to": to})
		c.pause(4000, 5000)
	}
}

// does makes one request after another for the phone that rings. If one fails, the caller hangs up.
func (a *application) does(verbs ...string) phoneStep {
	return func(c *customer, p *asterisktest.Phone, _ *asterisktest.Leg) {
		id, consultation := a.find(c.number, p.Number), ""
		for _, verb := range verbs {
			c.pause(1000, 1500)
			body := map[string]string{"dn": p.Number}
			if consultation != "" {
				body["call"] = consultation
			} else if verb == "transfer" || verb == "consult" {
				body["to"] = "1022"
			}
			made, ok := a.post("/v1/calls/"+id+"/"+verb, body)
			if !ok {
				c.hangUp(c.leg)
				return
			}
			if verb == "consult" {
				consultation = made
				c.pause(500, 600) // with the next pause, the colleague has answered
			}
		}
	}
}

// find waits for a caller's call at a DN, and returns its ID.
func (a *application) find(calling, dn string) string {
	for i := 0; i < 100 && sleep(a.ctx, 100*time.Millisecond) == nil; i++ {
		var live struct{ Calls []*appevent.Call }
		_ = ask(a.ctx, a.cluster.HTTP, http.MethodGet, "http://"+a.cluster.Nodes[i%3].App+"/v1/calls", nil, &live) // the node may be dead
		for _, c := range live.Calls {
			if c.Calling == calling && slices.ContainsFunc(c.Parties, func(p appevent.Party) bool { return p.Device == dn }) {
				return c.ID
			}
		}
	}
	return "unknown"
}

// post repeats a request on node after node until it has an outcome. It returns the call that the
// response names, and whether the request was executed.
func (a *application) post(path string, body map[string]string) (call string, executed bool) {
	a.mu.Lock()
	a.keys++
	key := a.keys
	a.mu.Unlock()
	for i := key; i < key+100 && sleep(a.ctx, 100*time.Millisecond) == nil; i++ {
		request, _ := http.NewRequestWithContext(a.ctx, http.MethodPost, "http://"+a.cluster.Nodes[i%3].App+path, strings.NewReader(asJSON(body))) // the URL is valid
		request.Header.Set("Idempotency-Key", fmt.Sprint(key))
		request.Header.Set("Authorization", "Bearer "+a.token)
		response, err := a.cluster.HTTP.Do(request)
		if err != nil {
			continue
		}
		var result map[string]any
		err = json.NewDecoder(response.Body).Decode(&result)
		response.Body.Close()
		switch status := response.StatusCode; {
		case err != nil, status == http.StatusServiceUnavailable, status == http.StatusGatewayTimeout:
		case status >= http.StatusMultipleChoices:
			a.t.Logf("%s %v: %d %v", path, body, status, result)
			return "", false
		default:
			a.mu.Lock()
			defer a.mu.Unlock()
			a.executed[path[strings.LastIndex(path, "/")+1:]]++
			call, _ = result["call"].(string)
			return call, true
		}
	}
	return "", false
}
