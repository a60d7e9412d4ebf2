package appserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/operator/erasure"
	"github.com/prometheus/client_golang/prometheus"
)

func (r *rig) addQueues(ids ...string) {
	for _, id := range ids {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: id, Kind: fsmpb.DeviceKind_ACD}}}}})
		r.Watch(id)
	}
}

// between sets an event's calling and called parties.
func between(calling, called string) func(*fsmpb.CallEvent) {
	return func(e *fsmpb.CallEvent) { e.Calling.Id, e.Called.Id = calling, called }
}

func withheld(e *fsmpb.CallEvent) { e.Withheld = []string{e.Calling.Id} }

// visit reports a caller who waits in a queue, and then talks for 10 s with dn or, without one, hangs up.
func (r *rig) visit(caller, queue string, wait time.Duration, dn string, change ...func(*fsmpb.CallEvent)) {
	name := fmt.Sprint("c", r.Ordinal)
	change = append([]func(*fsmpb.CallEvent){between(caller, queue)}, change...)
	r.event(fsmpb.EventType_QUEUED, name, queue, change...)
	time.Sleep(wait)
	if dn != "" {
		r.event(fsmpb.EventType_DELIVERED, name, dn, change...)
		r.event(fsmpb.EventType_ESTABLISHED, name, dn, change...)
	}
	r.event(fsmpb.EventType_CONNECTION_CLEARED, name, queue, change...)
	if dn != "" {
		time.Sleep(min(wait, 1) * 10 * time.Second)
		r.event(fsmpb.EventType_CONNECTION_CLEARED, name, dn, change...)
	}
}

// dial reports an outbound call, which stays in the state of its last event.
func (r *rig) dial(dn, number string, types ...fsmpb.EventType) {
	name, via := fmt.Sprint("c", r.Ordinal), func(e *fsmpb.CallEvent) { e.Via = dn }
	r.event(fsmpb.EventType_ORIGINATED, name, dn, between(dn, number))
	for _, typ := range types {
		device := number
		if typ == fsmpb.EventType_CONNECTION_CLEARED {
			device = dn
		}
		r.event(typ, name, device, between(dn, number), via)
	}
}

func (r *rig) now() string { return appevent.Time(r.s.nowMS(r.View())) }

// found lists the IDs on a page of ended calls.
func (r *rig) found(query string, headers ...string) (ids string, page endedPage) {
	r.t.Helper()
	res := r.send("GET /v1/ended-calls?"+query, headers...)
	if err := json.NewDecoder(res.Body).Decode(&page); err != nil || res.StatusCode != 200 {
		r.t.Fatalf("%s: status %d, %v", query, res.StatusCode, err)
	}
	for _, c := range page.Calls {
		ids += c.ID
	}
	return ids, page
}

func (r *rig) wantFound(want map[string]string, headers ...string) {
	r.t.Helper()
	for query, want := range want {
		if got, _ := r.found(query, headers...); got != want {
			r.t.Errorf("%s: calls %q, want %q", query, got, want)
		}
	}
}

func TestQueueFigures(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.addQueues("7000", "7001")
		start := r.now()
		for dn, queues := range map[string][]*fsmpb.Membership{"1001": {{Queue: "7000"}, {Queue: "7001", Paused: true}}, "1002": {{Queue: "7000"}}} {
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT, Device: dn, Queues: &fsmpb.Memberships{Items: queues}}}})
		}
		r.visit("5550101", "7000", 5*time.Second, "1001")
		r.visit("5550102", "7000", 35*time.Second, "1001")
		second := r.now()
		r.visit("5550103", "7000", 8*time.Second, "")
		r.visit("5550104", "7001", 2*time.Second, "")
		r.event(fsmpb.EventType_QUEUED, "waits", "7000")
		r.dial("1002", "5550105")
		pass(7 * time.Second)

		r.want(r.do("GET /v1/queues?queue=7000"), `"complete":true`, "!7001",
			`{"queue":"7000","waiting":1,"longest_wait_ms":7000,`, `"agents":{"ready":1,"busy":1,"wrap_up":0,"not_ready":0,"logged_on":0},`+
				`"offered":4,"answered":2,"abandoned":1,"timed_out":0,"exited":0,"diverted":0,"unknown":0,"answered_in_time":1,`+
				`"average_wait_ms":20000,"average_talk_ms":10000,"service_level":0.333`)
		r.want(r.do("GET /v1/queues?queue=7001"), `"ready":0,"busy":0,"wrap_up":0,"not_ready":1`, `"average_wait_ms":null,"average_talk_ms":null,"service_level":0}`)
		r.want(r.do("GET /v1/queues?threshold=35&to="+second), `"total":{"waiting":1,`, `"offered":2,"answered":2,`, `"service_level":1}`)
		r.want(r.do("GET /v1/queues?interval=1m&from="+start),
			`"series":[{"from":"`+start+`","offered":2,"answered":2,"abandoned":0`, `{"from":"`+second+`","offered":3,"answered":0,"abandoned":2`)
		r.want(r.do("GET /v1/queues?from=1999-12-31T00:00:00+01:00"), `"from":"1999-12-30T23:00:00.000Z","counted_from":"`+start+`","complete":false`)

		desk, board := r.client(&fsm.Client{Name: "desk", Dns: []string{"1001"}}), r.client(&fsm.Client{Name: "board", Dns: []string{"7001"}})
		r.want(r.do("GET /v1/queues", desk), `"queues":[]`, `"offered":0`, `"waiting":0`)
		r.want(r.do("GET /v1/queues", board), `"queue":"7001"`, `!"7000"`, `"total":{"waiting":0,"longest_wait_ms":0,"offered":1,`)
		r.want(r.do("GET /v1/queues?queue=7000", board), "403")

		registry := prometheus.NewRegistry()
		registry.MustRegister(report.Gauges{Replica: r.Member, Live: r.s.d.Live})
		families, _ := registry.Gather()
		var metrics string
		for _, f := range families {
			for _, m := range f.Metric {
				metrics += fmt.Sprintf("%s %s %s %v\n", f.GetName(), m.Label[0].GetValue(), m.Label[1].GetValue(), m.Gauge.GetValue())
			}
		}
		r.want(metrics, "holdline_queue_waiting 7000 pbx 1\n", "holdline_queue_longest_wait_seconds 7000 pbx 7\n", "holdline_queue_agents 7001 not_ready 1\n")
		r.cutOff.Store(true)
		if families, _ = registry.Gather(); len(families) > 0 {
			t.Errorf("a partitioned node exports %v", families)
		}
	})
}

func TestFiguresCountFromTheOldestCompleteTime(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.addQueues("7000")
		start := r.now()
		r.visit("5550101", "7000", time.Second, "")
		r.want(r.do("GET /v1/queues?from="+start), `"offered":1`, `"complete":true`)
		deleted := appevent.Time(r.s.nowMS(r.View()) + 1)
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{CallRetentionMs: 60_000}}}})
		pass(50 * time.Second)
		r.visit("5550102", "7000", time.Second, "1001")
		r.expire(time.Second)
		r.want(r.do("GET /v1/queues?from="+start), `"offered":1,"answered":1,"abandoned":0`, `"counted_from":"`+deleted+`","complete":false`)
		r.wantFound(map[string]string{"": "2"})
	})
}

func TestBadReportParametersAreNamed(t *testing.T) {
	inBubble(t, func(r *rig) {
		for query, name := range map[string]string{
			"queues?form=1": "form", "queues?from=yesterday": "from", "queues?to=2026-03-01T08:00:00": "to", "queues?threshold=-1": "threshold",
			"queues?interval=1m": "interval", "queues?interval=1s&from=1999-01-01T00:00:00Z": "interval", "queues?queue=7999": "7999", "queues?queue=": "queue",
			"queues?from=2026-03-02T00:00:00Z&to=2026-03-01T00:00:00Z": "to",
			"ended-calls?limit=1001":                                   "limit", "ended-calls?limit=1&limit=2": "limit", "ended-calls?outcome=missed": "outcome", "ended-calls?direction=in": "direction",
			"ended-calls?number=": "number", "ended-calls?format=xml": "format", "ended-calls?called_back=no": "called_back", "ended-calls?caller=1": "caller",
			"ended-calls?from=": "from", "ended-calls?format=csv&after=abc-1": "after",
		} {
			r.want(r.do("GET /v1/"+query), "400 ", "invalid_request", name)
		}
	})
}

func TestSearch(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.addQueues("7000", "7001")
		r.agent("1001", fsmpb.EventType_AGENT_READY_EVENT)
		r.visit("+49301234567", "7000", time.Second, "1001")
		second := r.now()
		r.visit("+49301234567", "7001", time.Second, "")
		r.visit("+49401234567", "7000", time.Second, "")
		fourth := r.now()
		r.visit("+49309999999", "7000", time.Second, "1002", withheld)
		r.call("x5", "1003")
		r.wantFound(map[string]string{
			"number=0301234567": "12", "number=+49301234567": "12", "number=0401234567,1003": "35", "number=1234": "",
			"number=%2B49309999999": "", "number=09999999": "", "dn=%2B49309999999": "",
			"queue=7000": "134", "agent=a1001": "1", "outcome=abandoned": "23", "outcome=abandoned&queue=7000": "3", "direction=outbound": "",
			"from=" + second + "&to=" + fourth: "23", "switch_call_id=x5": "5",
		})
		r.wantFound(map[string]string{"": "4", "number=0301234567": "", "queue=7000": "4", "agent=a1001": ""}, r.client(&fsm.Client{Name: "desk", Dns: []string{"1002"}}))
	})
}

func TestSearchPagesSkipNothing(t *testing.T) {
	inBubble(t, func(r *rig) {
		for i := range 9 {
			r.call(fmt.Sprint(i), []string{"1001", "1002"}[i%2])
		}
		ids, page := r.found("dn=1002&limit=3")
		older, first := r.found("dn=1002&limit=1&before=" + page.Older)
		newer, next := r.found("dn=1002&limit=2&after=" + first.Cursor)
		rest, last := r.found("dn=1002&limit=1&after=" + next.Cursor)
		if got := strings.Join([]string{ids, older, newer, rest}, " "); got != "468 2 46 8" || first.Older != "" || !next.More || last.More || last.Cursor != page.Cursor {
			t.Errorf("pages %s: %+v, %+v, %+v", got, first, next, last)
		}
	})
}

func TestCalledBack(t *testing.T) {
	inBubble(t, func(r *rig) {
		const rings, answers, ends = fsmpb.EventType_DELIVERED, fsmpb.EventType_ESTABLISHED, fsmpb.EventType_CONNECTION_CLEARED
		r.addQueues("7000")
		for i := range 5 {
			r.visit(fmt.Sprint("+4930123456", i+1), "7000", time.Second, "")
		}
		r.visit("+49301234566", "7000", time.Second, "", withheld)
		r.dial("1001", "90301234561", rings, answers, ends)
		r.dial("1001", "90301234562", rings, ends)
		r.visit("0301234563", "7000", time.Second, "1002")
		r.visit("+49301234565", "7000", time.Second, "1002", withheld)
		r.dial("1001", "+49301234566", rings, answers, ends)
		r.dial("1003", "0049301234564", rings, answers)
		r.wantFound(map[string]string{"outcome=abandoned&called_back=false": "256", "outcome=abandoned&called_back=true": "134"})
		r.wantFound(map[string]string{"outcome=abandoned&called_back=true": "3"}, r.client(&fsm.Client{Name: "board", Dns: []string{"7000"}}))
	})
}

func TestAnonymousCallerIsNeverCalledBack(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.addQueues("7000")
		r.visit("anonymous", "7000", time.Second, "")
		r.visit("anonymous", "7000", time.Second, "1002")
		r.wantFound(map[string]string{"outcome=abandoned&called_back=false": "1"})
	})
}

func TestEndedCallsAsCSV(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.addQueues("7000")
		r.call("first", "1001")
		r.visit("+49301234567", "7000", time.Second, "", func(e *fsmpb.CallEvent) {
			e.Data = &fsmpb.CallData{Variables: []*fsmpb.Variable{{Name: "callingName", Value: []byte(`=HYPERLINK("x"), Pat`)}}}
		})
		res := r.send("GET /v1/ended-calls?limit=1", "Accept: text/csv")
		body, _ := io.ReadAll(res.Body)
		r.want(string(body), "id,began,", `,inbound,abandoned,+49301234567,"'=HYPERLINK(""x""), Pat",false,7000,7000,`, "7000 abandoned", "!first")
		r.want(res.Header.Get("Content-Type"), "text/csv")
		_, previous, _ := strings.Cut(res.Header.Get("Link"), `rel="next", <`)
		r.want(r.do("GET "+strings.TrimSuffix(previous, `>; rel="prev"`)+"&format=csv"), ",first", "!Pat")
	})
}

func (r *rig) planErasure(number string) erasure.Plan {
	p, _ := erasure.Find(context.Background(), r.View(), "pbx", number)
	return p
}

// The search for a few calls' events differs from that for many.
func TestErasureFindsTheEventsOfAnyNumberOfCalls(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.addQueues("7000")
		var one erasure.Plan
		for calls := 1; calls <= 20; calls++ {
			r.visit("+49301234567", "7000", time.Second, "1001")
			r.visit("+49407654321", "7000", time.Second, "1001")
			p := r.planErasure("+49301234567")
			if calls == 1 {
				one = p
			}
			if p.Calls != calls || p.Events == 0 || p.Events != calls*one.Events || feedRecords(p) != calls*feedRecords(one) {
				t.Fatalf("%d calls have %d records, %d events and %d feed records", calls, p.Calls, p.Events, feedRecords(p))
			}
		}
	})
}

func feedRecords(p erasure.Plan) (n int) {
	for _, c := range p.Commands {
		n += len(c.Records)
	}
	return n
}

func TestCancelledErasureHasNoPlan(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.addQueues("7000")
		r.visit("+49301234567", "7000", time.Second, "1001")
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		if p, err := erasure.Find(ctx, r.View(), "pbx", "+49301234567"); !errors.Is(err, context.Canceled) || len(p.Commands) > 0 {
			t.Errorf("plan %+v, error %v", p, err)
		}
	})
}

func TestErasureLeavesNoTraceOfANumber(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.addQueues("7000")
		live := r.stream("")
		r.visit("+49301234567", "7000", time.Second, "1001", func(e *fsmpb.CallEvent) {
			e.Data = &fsmpb.CallData{Variables: []*fsmpb.Variable{{Name: "callingName", Value: []byte("Pat Caller")}}}
		})
		r.visit("+49407654321", "7000", time.Second, "")
		r.dial("1002", "90301234567", fsmpb.EventType_DELIVERED, fsmpb.EventType_CONNECTION_CLEARED)
		r.event(fsmpb.EventType_DELIVERED, "rings", "1003", between("0301234567", "1003"))
		r.wantFound(map[string]string{"": "123"})
		erase := func() erasure.Plan {
			p := r.planErasure("+49 30 1234567")
			for _, c := range p.Commands {
				r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Erase{Erase: c}})
				r.want(c.String(), "!1234567")
			}
			return p
		}
		if p := erase(); p.Calls != 2 || fmt.Sprint(p.Active, p.Spellings) != "[4] [+49301234567 0301234567 90301234567]" {
			t.Errorf("plan %+v", p)
		}
		r.want(r.do("GET /v1/calls/4"), "0301234567")
		r.event(fsmpb.EventType_CONNECTION_CLEARED, "rings", "1003", between("0301234567", "1003"))
		if first, again := erase(), erase(); first.Calls != 1 || again.Calls != 0 || len(again.Commands) > 0 {
			t.Errorf("plans %+v and %+v", first, again)
		}

		r.wantFound(map[string]string{"": "2", "number=0301234567": ""})
		r.want(r.do("GET /v1/calls/1"), "404")
		r.want(r.do("GET /v1/queues"), `"offered":1,"answered":0`)
		live.brief()
		r.wantEvents(r.stream("?after="+live.events[0].ID), "started:2 queued:2 ended:2")
		r.expire(2 * time.Minute) // the call model's tombstones
		var snapshot strings.Builder
		if err := r.View().WriteSnapshot(&snapshot); err != nil {
			t.Fatal(err)
		}
		for text, want := range map[string]bool{"1234567": false, "Pat Caller": false, "7654321": true} {
			if strings.Contains(snapshot.String(), text) != want {
				t.Errorf("a snapshot has %s: %v", text, !want)
			}
		}
	})
}

func TestErasureFollowsAttachedData(t *testing.T) {
	inBubble(t, func(r *rig) {
		attach := func(value string) func(*fsmpb.CallEvent) {
			return func(e *fsmpb.CallEvent) { e.Data = &fsmpb.CallData{UserData: []byte(value)} }
		}
		customer := between("+49301234567", "1001")
		r.event(fsmpb.EventType_DELIVERED, "customer", "1001", customer, attach("Ada"))
		r.event(fsmpb.EventType_ESTABLISHED, "customer", "1001", customer)
		r.event(fsmpb.EventType_HELD, "customer", "1001", customer)
		r.event(fsmpb.EventType_ORIGINATED, "consultation", "1001", between("1001", "1002"), func(e *fsmpb.CallEvent) { e.Cause = "consultation" })
		r.event(fsmpb.EventType_CONNECTION_CLEARED, "consultation", "1001", between("1001", "1002"))
		r.event(fsmpb.EventType_CONNECTION_CLEARED, "customer", "1001", customer)
		for _, c := range [][2]string{{"5550103", "call back on tel:+49301234567."}, {"5550104", "order 1234567"}, {"+33301234567", "Paris"}} {
			r.event(fsmpb.EventType_DELIVERED, c[0], "1003", between(c[0], "1003"), attach(c[1]))
			r.event(fsmpb.EventType_CONNECTION_CLEARED, c[0], "1003", between(c[0], "1003"))
		}
		if p := r.planErasure("0301234567"); !erasure.Ambiguous("0301234567", p.Spellings) {
			t.Errorf("%q are one number", p.Spellings)
		}
		for _, c := range r.planErasure("0049301234567").Commands {
			r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Erase{Erase: c}})
		}
		r.wantFound(map[string]string{"": "45"})
	})
}

func TestNumberedQueueKeepsItsCalls(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.addQueues("sales")
		r.visit("5550100", "sales", time.Second, "1001")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_DeleteDevices{DeleteDevices: &fsmpb.DeleteDevices{Switch: "pbx", Devices: []string{"sales"}}}})
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "sales"}}}) // the link releases it
		numbered := &fsmpb.DeviceSetup{Id: "7002", Kind: fsmpb.DeviceKind_ACD, Aliases: []string{"sales"}}
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{numbered}}}})
		r.Watch("7002")
		r.visit("5550101", "7002", time.Second, "1001")
		r.want(r.do("GET /v1/queues?queue=7002"), `"offered":2`)
		r.want(r.do("GET /v1/queues"), `"queue":"7002"`, `!"sales"`)
		for _, name := range []string{"7002", "sales"} {
			if ids, page := r.found("queue=" + name); ids != "12" || page.Calls[0].Queue != "7002" || page.Calls[0].Visits[0].Queue != "7002" {
				t.Errorf("the calls of queue %s are %q, want both under 7002", name, ids)
			}
		}
	})
}
