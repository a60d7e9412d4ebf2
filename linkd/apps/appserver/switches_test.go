package appserver

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// sites is a listener of all switches. Beside the rig's there is west, with the DNs 1001 and 2001.
type sites struct {
	*rig
	epoch, ordinal uint64 // of west's link
	all            string // the header of a client of all switches
}

func withSites(t *testing.T, test func(*sites)) {
	inBubbleWith(t, func(o *Options) { o.Switch, o.Switches = "", []string{"*"} }, func(r *rig) {
		s := &sites{rig: r, all: r.client(&fsm.Client{Name: "all", Switches: []string{"*"}, May: []string{"monitor", "control", "delegate"}})}
		s.addSwitch("west")
		s.epoch = r.Must(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "west", Link: "west", Node: "n1", Term: 1}}})
		for _, dn := range []string{"1001", "2001"} {
			s.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: dn, Up: true}}})
			s.fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: dn, Began: s.ordinal, CallsKnown: true}}})
		}
		test(s)
	})
}

func (s *sites) addSwitch(name string) {
	s.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: name, Protocol: "csta"}}}})
	s.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: name, Switch: name, Address: name + ":1"}}}})
	s.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: name, Devices: []*fsmpb.DeviceSetup{{Id: "1001"}, {Id: "2001"}}}}})
	pass(2 * time.Second) // for its journal
}

func (s *sites) fact(f *fsmpb.Fact) {
	s.ordinal++
	f.Link, f.Epoch, f.Ordinal = "west", s.epoch, s.ordinal
	s.Must(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
}

// west reports events of a call at its DN 1001.
func (s *sites) west(call string, types ...fsmpb.EventType) {
	party := func(id string) *fsmpb.Party { return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: id} }
	for _, typ := range types {
		s.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
			Type: typ, Via: "1001", Subject: &fsmpb.SwitchConn{Call: call, Device: "1001"}, Device: party("1001"), Calling: party("5550199"), Called: party("1001"),
		}}})
	}
}

func TestClientsGetOnlyTheirSwitches(t *testing.T) {
	withSites(t, func(s *sites) {
		s.event(fsmpb.EventType_DELIVERED, "x", "1001")
		s.west("x", fsmpb.EventType_DELIVERED)
		tenant := s.client(&fsm.Client{Name: "tenant", Switches: []string{"west"}})
		s.want(s.do("GET /v1/calls", s.all), "200", `"switch":"pbx"`, `"switch":"west"`)
		s.want(s.do("GET /v1/calls?switch=pbx", s.all), "200", `"switch":"pbx"`, "!west")
		s.want(s.do("GET /v1/calls?dn=1001", tenant), "200", "5550199", "!5550100")
		s.want(s.do("GET /v1/calls/1", tenant), "404")
		s.want(s.do("POST /v1/calls/1/answer", tenant), "404")
		s.want(s.do("GET /v1/calls?switch=pbx", tenant), "403")
		s.want(s.do("GET /v1/calls"), "403", "set switches")
		s.want(s.do("GET /v1/calls", s.client(&fsm.Client{Name: "old"})), "403", "set switches")
		s.want(s.do("GET /v1/events", s.client(&fsm.Client{Name: "far", Switches: []string{"far"}})), "403", "none of")
	})
	inBubble(t, func(r *rig) {
		r.want(r.do("GET /v1/calls", r.client(&fsm.Client{Name: "far", Switches: []string{"far"}})), "403", "none of")
		r.want(r.do("GET /v1/calls?switch=pbx", r.client(&fsm.Client{Name: "near", Switches: []string{"pbx"}})), "200")
	})
}

func TestRequestThatCouldMeanTwoSwitchesIsRejected(t *testing.T) {
	withSites(t, func(s *sites) {
		s.west("x", fsmpb.EventType_DELIVERED)
		for _, request := range []string{
			"GET /v1/calls?dn=1001", "GET /v1/events?dn=1001", "GET /v1/agents?dn=1002,2001", "GET /v1/queues?queue=7", `PUT /v1/agents/1001 {"state":"ready"}`,
			`POST /v1/calls {"dn":"1001","to":"5"}`, `POST /v1/tokens {"dn":"1001"}`,
		} {
			s.want(s.do(request, s.all), "400", "switch_required", "pbx, west")
		}
		for request, want := range map[string]string{
			`POST /v1/calls {"dn":"2001","to":"5"}`: "west", `POST /v1/calls {"dn":"1002","to":"5"}`: "pbx",
			`POST /v1/calls?switch=west {"dn":"1001","to":"5"}`: "west", "POST /v1/calls/1/answer": "west",
		} {
			response := make(chan string)
			go func() { response <- s.do(request, s.all) }()
			synctest.Wait()
			intents := slices.Collect(s.View().Intents())
			if len(intents) != 1 || intents[0].Switch != want {
				t.Fatalf("%s gives %v, want a request to %s", request, intents, want)
			}
			done := &fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{Intent: intents[0].Id, Result: fsmpb.OutcomeResult_DONE}}}
			map[string]func(*fsmpb.Fact){"pbx": s.Fact, "west": s.fact}[want](done)
			s.want(<-response, "200")
		}
		var created createdToken
		_ = json.Unmarshal([]byte(s.do(`POST /v1/tokens?switch=west {"dn":"1001"}`, s.all)[4:]), &created)
		s.event(fsmpb.EventType_DELIVERED, "x", "1001")
		s.want(s.do("GET /v1/calls", "Authorization: Bearer "+created.Token), "200", "5550199", "!5550100")
	})
}

func TestStreamOfSeveralSwitchesResumesAfterEveryEvent(t *testing.T) {
	withSites(t, func(s *sites) {
		single := s.stream("?switch=pbx", s.all)
		live := s.stream("", s.all)
		s.event(fsmpb.EventType_DELIVERED, "x", "1001")
		s.west("x", fsmpb.EventType_DELIVERED, fsmpb.EventType_CONNECTION_CLEARED)
		s.event(fsmpb.EventType_ESTABLISHED, "x", "1001")
		sorted := func(events []string) string { return strings.Join(slices.Sorted(slices.Values(events)), " ") }
		all := strings.Fields(live.brief())
		if got := sorted(all); got != "answered:1 ended:2 reset:start reset:start ringing:1 ringing:2 started:1 started:2" {
			t.Fatalf("events %s", got)
		}
		for i, id := range regexp.MustCompile(`(?m)^id: (.*)$`).FindAllStringSubmatch(live.raw(), -1)[1:] {
			if got, want := sorted(strings.Fields(s.stream("", s.all, "Last-Event-ID: "+id[1]).brief())), sorted(all[i+2:]); got != want {
				t.Errorf("after %s: %q, want %q", id[1], got, want)
			}
		}
		got := sorted(strings.Fields(s.stream("?after="+single.events[0].ID, s.all).brief()))
		if got != "answered:1 reset:unknown_cursor ringing:1 started:1" {
			t.Errorf("after the cursor of one switch: %s", got)
		}
		s.addSwitch("north")
		if pass(2 * checkEvery); !live.closed {
			t.Error("the stream goes on without the new switch")
		}
	})
}

func TestEndedCallsOfSeveralSwitchesComeInPages(t *testing.T) {
	withSites(t, func(s *sites) {
		get := func(query string) (page endedPage, ids string) {
			if err := json.Unmarshal([]byte(s.do("GET /v1/ended-calls?limit=2"+query, s.all)[4:]), &page); err != nil {
				t.Fatal(err)
			}
			for _, c := range page.Calls {
				ids += c.ID
			}
			return page, ids
		}
		first, _ := get("")
		for i, name := range []string{"a", "b", "c", "d", "e"} {
			if pass(time.Second); i == 1 || i == 2 {
				s.west(name, fsmpb.EventType_DELIVERED, fsmpb.EventType_CONNECTION_CLEARED)
			} else {
				s.call(name, "1001")
			}
		}
		var forward, backward []string
		for page, ids := (endedPage{Cursor: first.Cursor, More: true}), ""; page.More; forward = append(forward, ids) {
			page, ids = get("&after=" + page.Cursor)
		}
		for page, ids := get(""); ; page, ids = get("&before=" + page.Older) {
			if backward = append(backward, ids); page.Older == "" {
				break
			}
		}
		if f, b := strings.Join(forward, " "), strings.Join(backward, " "); f != "12 34 5" || b != "45 23 1" {
			t.Errorf("pages %q, and backwards %q", f, b)
		}
		s.addSwitch("north")
		if page, ids := get("&after=" + first.Cursor); page.CursorTooOld || ids != "12" {
			t.Errorf("with a new switch: %+v", page)
		}
	})
}

func TestQueuesOfSeveralSwitchesStayDistinct(t *testing.T) {
	withSites(t, func(s *sites) {
		for _, sw := range []string{"pbx", "west"} {
			s.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: sw, Devices: []*fsmpb.DeviceSetup{{Id: "1001", Kind: fsmpb.DeviceKind_ACD}}}}})
		}
		s.event(fsmpb.EventType_QUEUED, "x", "1001")
		s.west("x", fsmpb.EventType_QUEUED)
		body := s.do("GET /v1/queues", s.all)
		if s.want(body, `"total":{"waiting":2,`, `"offered":2,`, `"switch":"pbx"`, `"switch":"west"`); strings.Count(body, `"queue":"1001","waiting":1,`) != 2 {
			t.Errorf("got %s", body)
		}
	})
}
