package appserver

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/transport/appclient"
)

// control sends a request, and lets the switch respond to it.
func (r *rig) control(o *fsmpb.Outcome, request string, headers ...string) (response string, sent *fsmpb.Request) {
	done := make(chan string)
	go func() { done <- r.do(request, headers...) }()
	sent = r.Done(o)
	return <-done, sent
}

func succeeded() *fsmpb.Outcome { return &fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE} }

func TestRequestsBecomeServices(t *testing.T) {
	inBubble(t, func(r *rig) {
		token := r.client(&fsm.Client{Name: "crm"})
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		r.event(fsmpb.EventType_DELIVERED, "y", "1002")
		r.event(fsmpb.EventType_ESTABLISHED, "y", "1002")
		r.event(fsmpb.EventType_DELIVERED, "z", "1002")
		r.event(fsmpb.EventType_ESTABLISHED, "z", "1002")
		r.event(fsmpb.EventType_HELD, "z", "1002")
		for request, want := range map[string]string{
			`POST /v1/calls {"dn":"1003","to":"55"}`:    "MAKE_CALL 0/1003 0 55",
			`POST /v1/calls/1/answer`:                   "ANSWER_CALL 1/1001 0 ",
			`POST /v1/calls/1/transfer {"to":"55"}`:     "DEFLECT_CALL 1/1001 0 55",
			`POST /v1/calls/2/transfer {"to":"55"}`:     "SINGLE_STEP_TRANSFER 2/1002 0 55",
			`POST /v1/calls/2/consult {"to":"55"}`:      "CONSULTATION_CALL 2/1002 0 55",
			`POST /v1/calls/3/transfer {"call":"2"}`:    "TRANSFER_CALL 2/1002 3 ",
			`POST /v1/calls/3/conference {"call":"2"}`:  "CONFERENCE_CALL 2/1002 3 ",
			`POST /v1/calls/3/alternate {"call":"2"}`:   "ALTERNATE_CALL 2/1002 3 ",
			`POST /v1/calls/3/reconnect {"call":"2"}`:   "RECONNECT_CALL 2/1002 3 ",
			`POST /v1/calls/2/hold {"dn":"1002"}`:       "HOLD_CALL 2/1002 0 ",
			`POST /v1/calls/3/retrieve`:                 "RETRIEVE_CALL 3/1002 0 ",
			`POST /v1/calls/2/end`:                      "CLEAR_CONNECTION 2/1002 0 ",
			`PUT /v1/agents/1001 {"state":"not_ready"}`: "SET_AGENT_STATE 0/1001 0 notReady",
		} {
			response, q := r.control(succeeded(), request, token)
			got := fmt.Sprintf("%v %d/%s %d %s", q.Service, q.First.GetCall(), q.First.GetDevice()+q.Device, q.Second.GetCall(), q.Destination+q.Option)
			if got != want || !strings.HasPrefix(response, `200 {"result":"done"`) {
				t.Errorf("%s: %s, sent %q, want %q", request, response, got, want)
			}
		}
		r.want(r.do(`PATCH /v1/calls/1/data {"ticket":"42","old":"1"}`, token), "200")
		r.want(r.do(`PATCH /v1/calls/1/data {"old":null}`, token), "200")
		r.want(r.do("GET /v1/calls/1"), `"data":{"ticket":"42"}`)
	})
}

func TestRetryGetsTheFirstOutcome(t *testing.T) {
	inBubble(t, func(r *rig) {
		token, key := r.client(&fsm.Client{Name: "crm"}), `Idempotency-Key: "k"`
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		concurrent := make(chan string)
		go func() { concurrent <- r.do(`POST /v1/calls/1/end { "dn" : "1001" }`, token, "Idempotency-Key: k") }()
		first, _ := r.control(succeeded(), `POST /v1/calls/1/end {"dn":"1001"}`, token, key)
		r.want(<-concurrent, first)
		r.event(fsmpb.EventType_CONNECTION_CLEARED, "x", "1001")
		r.want(r.do(`POST /v1/calls/1/end {"dn":"1001"}`, token, key), first)
		r.want(r.do(`POST /v1/calls/1/hold {"dn":"1001"}`, token, key), "422", "key_reused")
		r.want(r.do(`POST /v1/calls/1/end {"dn":"1001"}`, r.client(&fsm.Client{Name: "other"}), key), "404")

		const makeCall = `POST /v1/calls {"dn":"1001","to":"55"}`
		for want, o := range map[string]*fsmpb.Outcome{
			"outcome_unknown":              {Result: fsmpb.OutcomeResult_OUTCOME_UNKNOWN},
			"operation/invalidDestination": {Result: fsmpb.OutcomeResult_REFUSED, Category: "operation", Value: "invalidDestination"},
		} {
			first, _ := r.control(o, makeCall, token, "Idempotency-Key: "+want)
			r.want(r.do(makeCall, token, "Idempotency-Key: "+want), first, want)
		}
		r.Lose()
		pass(2 * time.Second) // longer than a failover
		r.want(r.do(makeCall, token, "Idempotency-Key: late"), "503", "not executed")
		r.Claim()
		response, _ := r.control(succeeded(), makeCall, token, "Idempotency-Key: late")
		r.want(response, "200")
		if n := r.View().Counters().Intent; n != 4 {
			t.Errorf("%d requests went to the switch", n)
		}
	})
}

func TestRightsAndBadInput(t *testing.T) {
	inBubble(t, func(r *rig) {
		all, reader := r.client(&fsm.Client{Name: "all"}), r.client(&fsm.Client{Name: "reader", May: []string{"monitor"}})
		desk := r.client(&fsm.Client{Name: "desk", Dns: []string{"1002"}, Destinations: []string{"1000-1999", "030*"}})
		dialler := r.client(&fsm.Client{Name: "dialler", Destinations: []string{"1000-1999"}})
		elsewhere := r.client(&fsm.Client{Name: "elsewhere", Addresses: []string{"10.9.0.0/16"}})
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "host", Addresses: []string{"10.0.0.9"}}}}})
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		r.call("y", "1001")
		for _, c := range []struct{ request, header, want string }{
			{"GET /v1/calls", "", `200 {"calls":[{"id":"1"`},
			{"GET /v1/calls", "Host: cti.example:8480", "200"},
			{"GET /v1/calls", "Host: rebound.example", "401"},
			{"GET /v1/calls", "Origin: https://page.example", "401"},
			{"GET /v1/events", "Sec-Fetch-Site: cross-site", "401"},
			{"GET /v1/calls", "User-Agent: Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", "401"},
			{"GET /v1/calls", "Referer: http://page.example/", "401"},
			{"GET /v1/calls", "User-Agent: Mozilla/5.0 (Windows NT 10.0; en-US) PowerShell/7.4.0", "200"},
			{"GET /v1/events?dn=%2B15550100", "", "400"},
			{"GET /v1/events?dn=5550100", all, "400"},
			{`PUT /v1/agents/0900123 {"state":"logged_on"}`, dialler, "403"},
			{`POST /v1/calls {"dn":"0900123","to":"1001"}`, dialler, "403"},
			{"GET /v1/calls", "Authorization: Bearer wrong", "401"},
			{"GET /v1/calls", elsewhere, "403"},
			{"POST /v1/calls/1/answer", "", "401"},
			{"POST /v1/calls/1/answer", reader, "403"},
			{"GET /v1/calls", desk, `200 {"calls":[]`},
			{"GET /v1/ended-calls", desk, `200 {"calls":[]`},
			{"GET /v1/calls/1", desk, "404"},
			{"GET /v1/calls/2", desk, "404"},
			{"GET /v1/events?dn=1001", desk, "403"},
			{"POST /v1/calls/1/end", desk, "404"},
			{`PATCH /v1/calls/1/data {"a":"b"}`, desk, "404"},
			{`PUT /v1/agents/1001 {"state":"ready"}`, desk, "403"},
			{`POST /v1/calls {"dn":"1001","to":"1003"}`, desk, "403"},
			{`POST /v1/calls {"dn":"1002","to":"0900123"}`, desk, "403"},
			{`POST /v1/calls {"dn":"1002","to":"030&0900123"}`, desk, "403"},
			{`POST /v1/calls {"dn":"1002"}`, all, "400"},
			{`POST /v1/calls {"dn":"1002","to":"1\r\nAction: x"}`, all, "400"},
			{`POST /v1/calls {"dn":1002,"to":"1"}`, all, "400"},
			{`POST /v1/calls {"from":"1002","to":"1"}`, all, "400"},
			{`POST /v1/calls {"dn":"1002","to":"1"}{}`, all, "400"},
			{`PATCH /v1/calls/1/data {"a":"` + strings.Repeat("x", 20_000) + `"}`, all, "409"},
			{"POST /v1/calls " + strings.Repeat(" ", maxBody+1), all, "413"},
			{"POST /v1/calls/99/end", all, "404"},
			{"GET /v1/calls?device=1001", all, "400"},
			{"GET /v1/ended-calls?limit=0", all, "400"},
			{"DELETE /v1/calls/1", all, "405"},
			{"GET /v2", all, "404"},
		} {
			if got := r.do(c.request, c.header); !strings.HasPrefix(got, c.want) {
				t.Errorf("%.60s with %.30q: %s, want %s", c.request, c.header, got, c.want)
			}
		}
		response, _ := r.control(succeeded(), `POST /v1/calls {"dn":"1002","to":"030123"}`, desk, "Origin: https://crm.example")
		r.want(response, "200")
		for range 2 * r.s.o.RequestsPerSecond {
			r.do("GET /v1/agents", desk)
		}
		r.want(r.do("GET /v1/agents", desk), "429")
		r.want(r.do("GET /v1/agents", all), "200")
	})
}

func TestEndedCallsArePagedBothWays(t *testing.T) {
	inBubble(t, func(r *rig) {
		for i := range 5 {
			r.call(fmt.Sprint(i), "1001")
		}
		list := func(query, want string) (page endedPage) {
			_ = json.NewDecoder(r.send("GET /v1/ended-calls?limit=2" + query).Body).Decode(&page)
			got := ""
			for _, c := range page.Calls {
				got += c.ID
			}
			if got != want {
				t.Errorf("%s: calls %s, want %s", query, got, want)
			}
			return page
		}
		newest := list("", "45")
		oldest := list("&before="+list("&before="+newest.Older, "23").Older, "1")
		if next := list("&after="+oldest.Cursor, "23"); !next.More || oldest.Older != "" || list("&after="+newest.Cursor, "").More {
			t.Errorf("pages: %+v, %+v", oldest, next)
		}
		if !list("&after=abc-1", "12").CursorTooOld {
			t.Error("a cursor of another cluster is not reported")
		}
	})
}

func TestDescriptionMatchesTheCode(t *testing.T) {
	var doc struct {
		Paths      map[string]map[string]any
		Components struct {
			Schemas map[string]struct {
				Properties map[string]struct{ Enum []string }
			}
		}
	}
	if err := json.Unmarshal(description, &doc); err != nil {
		t.Fatal(err)
	}
	var described, served []string
	for path, methods := range doc.Paths {
		for method := range methods {
			described = append(described, strings.ToUpper(method)+" "+path)
		}
	}
	for path, methods := range new(Server).endpoints() {
		for method := range methods {
			served = append(served, method+" "+path)
		}
	}
	same := func(what string, described, real []string) {
		if !slices.Equal(slices.Sorted(slices.Values(described)), slices.Sorted(slices.Values(real))) {
			t.Errorf("%s: the description has %q, and the code %q", what, described, real)
		}
	}
	same("paths", described, served)
	same("event types", doc.Components.Schemas["Event"].Properties["type"].Enum, append(appevent.Types(), "cursor"))
	for name, value := range map[string]any{
		"Event": appevent.Event{}, "Call": appevent.Call{}, "Party": appevent.Party{}, "Agent": appevent.Agent{}, "State": appevent.State{},
		"EndedCallPage": endedPage{}, "Done": done{}, "Problem": problem{},
		"Visit": appevent.Visit{}, "Membership": appevent.Membership{}, "Queues": report.Queues{}, "Queue": report.Queue{},
		"Bucket": report.Bucket{}, "Backlog": report.Backlog{}, "Staff": report.Staff{}, "Figures": report.Figures{},
		"Coverage": report.Coverage{}, "ArchivePage": report.ArchivePage{},
	} {
		var fields []string
		for f := range reflect.TypeOf(value).Fields() {
			if f.IsExported() && !f.Anonymous {
				fields = append(fields, strings.TrimSuffix(f.Tag.Get("json"), ",omitempty"))
			}
		}
		same(name, slices.Collect(maps.Keys(doc.Components.Schemas[name].Properties)), fields)
	}
	for _, value := range []any{
		appclient.Event{}, appclient.State{}, appclient.Call{}, appclient.Party{}, appclient.Visit{}, appclient.Agent{}, appclient.Membership{},
	} {
		typ := reflect.TypeOf(value)
		var fields []string
		for f := range typ.Fields() {
			if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "-" {
				fields = append(fields, name)
			}
		}
		same(typ.String(), slices.Collect(maps.Keys(doc.Components.Schemas[typ.Name()].Properties)), fields)
	}
}

func TestDNsHaveTheirDisplayNamesUnlessWithheld(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: r.s.o.Switch, Devices: []*fsmpb.DeviceSetup{
			{Id: "1001", DisplayName: "Ada"}, {Id: "1002", DisplayName: "Bob"}, {Id: "7000", Kind: fsmpb.DeviceKind_ACD, DisplayName: "Sales"},
		}}}})
		r.want(r.do("GET /v1/queues"), `"queue":"7000","display_name":"Sales"`)
		record := &fsmpb.CallRecord{Sequence: 1, Withheld: []string{"1002"}, Parties: []*fsmpb.CallParty{
			{Device: "1001", Dn: true, Joined: 1}, {Device: "1002", Dn: true, Joined: 1},
		}}
		viewer := appevent.Viewer{Switch: r.s.o.Switch, Rights: []string{"1001"}}
		r.want(string(encode(viewer.Call(r.View(), record))), `"display_name":"Ada"`, "withheld", "!Bob")
	})
}
