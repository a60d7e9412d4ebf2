package asterisk

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/ami"
)

// scope is the configuration of a switch that has a journal.
type scope struct {
	public []string
	shared string
}

func (scope) HasJournal() bool           { return true }
func (s scope) PublicNumbers() []string  { return s.public }
func (s scope) ServerSharedWith() string { return s.shared }

// officeScene also has the DNs of the six offices, and takes events with their IDs and times.
func officeScene(t *testing.T) *scene {
	s := newScene(t)
	var devices []*fsmpb.DeviceSetup
	for _, id := range []string{"1006", "7000"} {
		devices = append(devices, &fsmpb.DeviceSetup{Id: id, Kind: everybody.Kind(id)})
	}
	for office := 1; office <= 6; office++ {
		for _, format := range []string{"1%d01", "1%d02", "1%d03", "1%d04", "7%d00", "7%d01", "7%d02"} {
			id := fmt.Sprintf(format, office)
			devices = append(devices, &fsmpb.DeviceSetup{Id: id, Kind: everybody.Kind(id)})
		}
	}
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: devices}}})
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: "pbx"}}}}})
	s.p.Directory = watching(func(device string) bool {
		d, _ := s.state.View().Device("pbx", device)
		return d.GetProvisioned()
	})
	for _, d := range devices {
		s.fact(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: d.Id, Up: true}))
		s.fact(driver.SnapshotFact(s.p.Snapshot(d.Id)))
	}
	return s
}

// followingScene is an officeScene whose driver follows calls.
func followingScene(t *testing.T, own scope) *scene {
	s := officeScene(t)
	s.p.Scope = own
	return s
}

func (s *scene) play(events []*ami.Message) *scene {
	emit := s.p.Emit
	defer func() { s.p.Emit = emit }()
	for _, m := range events {
		var facts []*fsmpb.Fact
		s.p.Emit = func(f *fsmpb.Fact) { facts = append(facts, f) }
		s.p.Take(m)
		softswitch.Number(facts, eventID(m))
		for _, f := range facts {
			emit(f)
		}
	}
	return s
}

// ended describes the records of the ended calls, in the order of their starts. It checks that each
// record that has started has ended.
func (s *scene) ended() (all []string) {
	s.t.Helper()
	var started []uint64
	last := make(map[uint64]*fsmpb.CallRecord)
	for x := range s.state.View().JournalAfter("pbx", 0) {
		if e := fsm.EventOf(x); e.Call != nil {
			if last[e.Call.Id] = e.Call; e.Type == fsmpb.JournalEvent_STARTED {
				started = append(started, e.Call.Id)
			}
		}
	}
	for _, id := range started {
		c := last[id]
		text := strings.ToLower(fmt.Sprintf("%v %s>%s %v", c.Direction, c.Calling, c.Called, c.Outcome))
		add := func(has bool, format string, values ...any) {
			if has {
				text += fmt.Sprintf(format, values...)
			}
		}
		add(c.AnsweredBy != "", " by %s", c.AnsweredBy)
		for _, v := range c.Visits {
			add(true, " (%s %s)", v.Queue, strings.ToLower(v.Result.String()))
		}
		add(c.Into != 0, " into #%d", slices.Index(started, c.Into)+1)
		add(c.CallingName != "" && c.Direction == fsmpb.CallRecord_INBOUND, " %q", c.CallingName)
		add(c.CallingWithheld, " withheld")
		add(c.Gap, " gap")
		add(!c.Ended, " live")
		all = append(all, text)
	}
	return all
}

func eventsOf(t *testing.T, name string) []*ami.Message {
	events, _, _ := recorded(t, name)
	return events
}

// everyRecording names the recordings of whole calls.
func everyRecording() []string {
	names := slices.Concat(slices.Sorted(maps.Keys(expected)), slices.Sorted(maps.Keys(multiStep)))
	files, _ := filepath.Glob(recordings + "flows/*.txt")
	for _, f := range files {
		names = append(names, "flows/"+strings.TrimSuffix(filepath.Base(f), ".txt"))
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "restart" || name == "snapshots" })
}

// forClients describes the feed's records for CSTA and Cisco clients. A call that has ended for them
// counts as another one when it returns.
func (s *scene) forClients() (all []string) {
	numbers, calls := make(map[uint64]int), 0
	number := func(id uint64) int {
		if id != 0 && numbers[id] == 0 {
			calls++
			numbers[id] = calls
		}
		return numbers[id]
	}
	feed := s.state.View().Feed()
	_ = feed.After(feed.Floor(), func(x *fsm.Record) bool {
		if c := x.GetCall(); c != nil {
			text := fmt.Sprintf("%v %d/%s %s %s>%s %d %d", c.Type, number(c.Call), c.Device, c.Cause, c.Calling.GetId(), c.Called.GetId(), number(c.SecondaryCall), number(c.ResultCall))
			text += fmt.Sprint(c.Data.GetVariables(), c.Data.GetNamed(), c.Private, c.Withheld)
			for _, h := range c.Heard {
				text += fmt.Sprintf(" [%s %s]", h.Device, stateNames[h.State])
			}
			if all = append(all, text); c.Type == fsmpb.EventType_CALL_CLEARED {
				delete(numbers, c.Call)
			}
		}
		return true
	})
	return all
}

// flows has the records of the recorded calls that pass outside the DNs.
var flows = map[string]string{
	"flows/agent-hangs-up-during-the-whisper":     `inbound 5553100>5559300 answered by 1302 (7300 answered) "Pat Caller"`,
	"flows/api-consults-and-transfers":            `inbound 5552100>5559200 answered by 1201 (7200 answered) "Pat Caller"; internal 1201>1202 transferred by 1202 into #1`,
	"flows/api-dials-and-own-phone-declines":      `outbound 1402>95554100 failed`,
	"flows/api-takes-a-caller-from-the-queue":     `inbound 5551100>5559100 answered by 1102 (7100 diverted) "Pat Caller"`,
	"flows/api-transfers-to-a-mobile":             `inbound 5555100>5559500 answered by 1501 "Pat Caller"`,
	"flows/blind-transfer-reported-late":          `inbound 3055500342>7001 answered by 1014 (7001 answered) (7000 answered)`,
	"flows/closed-announcement":                   `inbound 5552100>5559200 no_answer "Pat Caller"`,
	"flows/conference-room":                       `internal 1601>8600 answered by 8600; inbound 5556100>5559600 transferred into #1 "Pat Caller"`,
	"flows/dialler-sends-a-customer-to-a-queue":   `outbound 95552100>7200 answered by 1201 (7200 answered)`,
	"flows/directed-pickup":                       `inbound 5552100>5559200 answered by 1202 "Pat Caller"`,
	"flows/do-not-disturb-goes-to-voicemail":      `inbound 5555100>5559500 voicemail "Pat Caller"`,
	"flows/follow-me-mobile-answers":              `inbound 5553100>5559300 answered by 95553200 "Pat Caller"`,
	"flows/forwarded-to-a-mobile":                 `inbound 5551100>5559100 answered by 95551200 "Pat Caller"`,
	"flows/group-pickup":                          `inbound 5551100>5559100 answered by 1102 "Pat Caller"`,
	"flows/internal-call-to-do-not-disturb":       `internal 1401>1402 voicemail`,
	"flows/number-normalised-by-the-dialplan":     `inbound +15556100>5559600 answered by 1601 "Sales:Pat Caller"`,
	"flows/outbound-wrong-number":                 `outbound 1201>95552100 failed`,
	"flows/parked-and-retrieved":                  `inbound 5555100>5559500 answered by 1501 "Pat Caller"`,
	"flows/queue-abandoned-after-menu":            `inbound 5551100>5559100 abandoned (7100 abandoned) "Pat Caller"`,
	"flows/queue-gives-up-with-an-announcement":   `inbound 5556100>5559600 no_answer (7601 timed_out) "Pat Caller"`,
	"flows/queue-left-by-a-key-for-a-callback":    `inbound 5551100>5559100 no_answer (7101 exited) "Pat Caller"`,
	"flows/queue-member-is-a-mobile":              `inbound 5553100>5559300 answered by 95553200 (7300 answered) "Pat Caller"`,
	"flows/queue-overflows-after-an-announcement": `inbound 5554100>5559400 answered by 1402 (7401 timed_out) (7400 answered) "Pat Caller"`,
	"flows/queue-times-out-to-voicemail":          `inbound 5553100>5559300 voicemail (7301 timed_out) "Pat Caller"`,
	"flows/queue-without-agents-refuses":          `inbound 5552100>5559200 voicemail "Pat Caller"`,
	"flows/survey-after-the-agent-hangs-up":       `inbound 5552100>5559200 answered by 1201 (7200 answered) "Pat Caller"`,
	"flows/unregistered-phone-goes-to-voicemail":  `inbound 5551100>5559100 voicemail "Pat Caller"`,

	"call-parked":        `inbound 5550100>1001 answered by 1001; inbound 5550101>1002 answered by 1002; outbound 1003>701 transferred into #1`, // 1003 hangs up first
	"call-pickup":        `inbound 5550100>1001 answered by 1003 "Caller"`,                                                                      // it waits for audio
	"originate-fails":    `outbound 1001> failed; outbound 1001> failed`,
	"pickup-by-replaces": `inbound 5550100>1010 answered by 1012`,
}

func (s *scene) expectRecords(when, want string) {
	s.t.Helper()
	if got := strings.Join(s.ended(), "; "); got != want {
		s.t.Errorf("%s:\n got %s\nwant %s", when, got, want)
	}
}

func TestEachCallerHasOneRecord(t *testing.T) {
	for name, want := range flows {
		followingScene(t, scope{}).play(eventsOf(t, name)).expectRecords(name, want)
	}
}

func TestClientsReceiveTheSameEventsOfFollowedCalls(t *testing.T) {
	// Unless it is followed, the rest of this call becomes a second one without a DN.
	const differs = "flows/api-transfers-to-a-mobile"
	for _, name := range everyRecording() {
		events := eventsOf(t, name)
		s, unfollowed := followingScene(t, scope{}).play(events), officeScene(t).play(events)
		if got, want := s.forClients(), unfollowed.forClients(); slices.Equal(got, want) == (name == differs) {
			t.Errorf("%s:\n%s", name, differing(got, want))
		}
		v := s.state.View()
		if n := v.Counters(); v.CallCount() > 0 || n.Illegal+n.Unsynced > 0 || strings.Contains(fmt.Sprint(s.ended()), "live") {
			t.Errorf("%s: %d calls are left, records %q, counters %v", name, v.CallCount(), s.ended(), n)
		}
	}
}

// failover claims the link again, and resyncs as a new leader does.
func (s *scene) failover() {
	s.epoch, s.last = s.put(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n1", Term: s.epoch + 1}}}).ID, 0
	for d := range s.state.View().Devices("pbx") {
		s.fact(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: d.Id, Up: true, Existing: true}))
		snapshot := s.p.Snapshot(d.Id)
		snapshot.Began = s.last
		s.p.OmitUnmonitored(snapshot)
		s.fact(driver.SnapshotFact(snapshot))
	}
	for _, f := range s.p.FollowedCalls() {
		s.fact(f)
	}
}

func TestFailoverAfterEachFactChangesNoRecord(t *testing.T) {
	for name, want := range short.FirstNamed(flows) {
		s := followingScene(t, scope{})
		for _, m := range eventsOf(t, name) {
			if facts := len(s.told); len(s.play([]*ami.Message{m}).told) > facts {
				s.failover()
			}
		}
		s.expectRecords(name, want)
	}
}

// indexOf finds the first event of a type about a channel with a prefix.
func indexOf(t *testing.T, events []*ami.Message, typ, channel string) int {
	t.Helper()
	i := slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == typ && strings.HasPrefix(m.Get("Channel"), channel) })
	if i < 0 {
		t.Fatalf("no %s of %s", typ, channel)
	}
	return i
}

func TestListOfFollowedCallsRepairsAGap(t *testing.T) {
	type place struct{ event, channel string }
	first, end := place{"Newchannel", "PJSIP/trunk"}, place{}
	for _, x := range []struct {
		name        string
		from, until place // the state misses these events
		want        string
	}{
		{"closed-announcement", place{"SoftHangupRequest", ""}, end, `inbound 5552100>5559200 unknown "Pat Caller" gap`},
		{"do-not-disturb-goes-to-voicemail", first, place{"HangupRequest", ""}, `inbound 5555100>5559500 voicemail "Pat Caller" gap`},
		{"forwarded-to-a-mobile", first, place{"HangupRequest", ""}, `inbound 5551100>5559100 answered by 95551200 "Pat Caller" gap`},
		{"follow-me-mobile-answers", place{"DialEnd", ""}, place{"HangupRequest", "PJSIP/trunk"}, `inbound 5553100>5559300 answered by 95553200 "Pat Caller" gap`},
		{"parked-and-retrieved", place{"Newchannel", "PJSIP/1502"}, place{"HangupRequest", "PJSIP/trunk"}, `inbound 5555100>5559500 answered by 1501 "Pat Caller" gap`},
	} {
		events, s := eventsOf(t, "flows/"+x.name), followingScene(t, scope{})
		from, until := indexOf(t, events, x.from.event, x.from.channel), len(events)
		if x.until != end {
			until = indexOf(t, events, x.until.event, x.until.channel)
		}
		s.play(events[:from])
		s.p.Silently(func() { s.play(events[from:until]) })
		s.failover()
		s.play(events[until:]).expectRecords(x.name, x.want)
	}
}

func TestEndOfTheRingingPhoneMayPrecedeAPickup(t *testing.T) {
	events := eventsOf(t, "flows/directed-pickup")
	hangup := indexOf(t, events, "Hangup", "PJSIP/1201")
	early := slices.Insert(slices.Delete(slices.Clone(events), hangup, hangup+1), indexOf(t, events, "DialEnd", ""), events[hangup])
	followingScene(t, scope{}).play(early).expectRecords("hang-up first", flows["flows/directed-pickup"])
}

func TestCallerWhoHangsUpInAMenuHasAbandoned(t *testing.T) {
	events := eventsOf(t, "flows/queue-abandoned-after-menu")
	events = slices.Concat(events[:indexOf(t, events, "Newstate", "PJSIP/trunk")+1], events[indexOf(t, events, "HangupRequest", "PJSIP/trunk"):])
	events = slices.DeleteFunc(events, func(m *ami.Message) bool {
		return !strings.HasPrefix(m.Get("Channel"), "PJSIP/trunk") || m.Event() == "DialEnd"
	})
	followingScene(t, scope{}).play(events).expectRecords("in the menu", `inbound 5551100>5559100 abandoned "Pat Caller"`)
}

func TestCallerWhoHangsUpDuringTheAgentsAnnouncementHasAbandoned(t *testing.T) {
	events := eventsOf(t, "flows/agent-hangs-up-during-the-whisper")
	leave, request := indexOf(t, events, "QueueCallerLeave", ""), indexOf(t, events, "HangupRequest", "PJSIP/trunk")
	abandon := message("QueueCallerAbandon", map[string]string{"Uniqueid": events[leave].Get("Uniqueid")})
	events = slices.Concat(events[:leave], []*ami.Message{events[request], abandon, events[leave]}, events[request+2:])
	followingScene(t, scope{}).play(events).expectRecords("during the announcement", `inbound 5553100>5559300 abandoned (7300 abandoned) "Pat Caller"`)
}

func TestQueueThatIsNoDNHasItsVisits(t *testing.T) {
	for _, name := range []string{"queue-abandoned-after-menu", "queue-member-is-a-mobile", "queue-overflows-after-an-announcement", "agent-hangs-up-during-the-whisper"} {
		events := rewritten(t, "flows/"+name, func(_ *ami.Message, h *ami.Header) {
			if h.Key == "Queue" {
				h.Value = "q" + h.Value
			}
		})
		followingScene(t, scope{}).play(events).expectRecords(name, strings.ReplaceAll(flows["flows/"+name], "(7", "(q7"))
	}
}

func TestCallerIDThatTheDialplanChangesAfterItsAnswer(t *testing.T) {
	for _, x := range [][3]string{ // the number and the name from the second event after the answer on
		{"+15551100", "Sales:Pat", `inbound +15551100>5559100 abandoned (7100 abandoned) "Sales:Pat"`},
		{"5559000", "Example Ltd", flows["flows/queue-abandoned-after-menu"]},
	} {
		events := eventsOf(t, "flows/queue-abandoned-after-menu")
		for _, m := range events[indexOf(t, events, "QueueCallerJoin", ""):] {
			for i, h := range m.Headers {
				m.Headers[i].Value = strings.NewReplacer("5551100", x[0], "Pat Caller", x[1]).Replace(h.Value)
			}
		}
		followingScene(t, scope{}).play(events).expectRecords(x[0], x[2])
	}
}

func TestCallWithoutADNBelongsToOneTenant(t *testing.T) {
	const closed, reachesDN = "flows/closed-announcement", "flows/parked-and-retrieved"
	for name, x := range map[string]struct {
		scope     scope
		endpoints []string
		own       bool
	}{
		"alone":                          {scope{}, []string{"trunk-1", "carrier-a", "1055", "acme-desk-7"}, true},
		"another switch on the server":   {scope{shared: "beta"}, nil, false},
		"a DN's number at another":       {scope{}, []string{"beta-1201"}, false},
		"an alias's form at another":     {scope{}, []string{"acme-1203", "beta-4711"}, false},
		"an alias's form at a new phone": {scope{}, []string{"acme-1203", "acme-4711"}, true},
		"its public number":              {scope{public: []string{"5559200"}, shared: "beta"}, []string{"beta-1201"}, true},
		"its range":                      {scope{public: []string{"+49*", "5559100-5559299"}}, nil, true},
		"another public number":          {scope{public: []string{"5559100"}}, nil, false},
	} {
		s := followingScene(t, x.scope)
		s.p.Take(message("DeviceStateChange", map[string]string{"Device": "Queue:7200_pause_Local/1201@from-queue/n"}))
		s.p.DialStrings["1202@from-queue/n"] = "Queue:7200_pause_Local/1202@from-queue/n" // from before the upgrade
		dn := s.p.DN
		s.p.DN = func(name string) string { return dn(strings.TrimPrefix(name, "acme-")) }
		for _, endpoint := range x.endpoints {
			s.p.SetEndpoint(endpoint, "PJSIP/"+endpoint, true)
		}
		want := flows[reachesDN]
		if s.play(eventsOf(t, closed)); x.own {
			want = flows[closed] + "; " + want
		} else if len(s.told) > 0 {
			t.Errorf("%s: another tenant's call has the facts %q", name, s.told)
		}
		s.play(eventsOf(t, reachesDN)).expectRecords(name, want)
		var a advice
		if a.check(s.p); (len(*a.found.Load()) == 1) != (!x.own && x.scope.public == nil) {
			t.Errorf("%s: advice %v", name, *a.found.Load())
		}
	}
}

func TestEndpointThatTakesADNsCallsIsReportedUntilItIsAnAlias(t *testing.T) {
	for _, x := range []struct{ endpoint, number, context, want string }{
		{"991001", "1001", "from-internal", `add "991001" to the aliases of DN 1001`},
		{"991001", "991001", "from-internal", `add "991001" to the aliases of DN 1001`},
		{"pats-app", "1001", "from-internal", `add "pats-app" to the aliases of DN 1001`},
		{"991002", "1002", "from-internal", ""}, // it is one
		{"beta-1001", "1001", "beta", ""},
		{"1001", "1001", "from-internal", ""},
	} {
		var a advice
		p := newModel(everybody)
		a.newChannel(p.Directory, message("Newchannel", map[string]string{
			"Channel": "PJSIP/" + x.endpoint + "-01", "ChannelStateDesc": "Down", "CallerIDNum": x.number, "Context": x.context, "Uniqueid": "1.2", "Linkedid": "1.1",
		}))
		a.check(p)
		if found := *a.found.Load(); (len(found) == 1) != (x.want != "") || !strings.Contains(fmt.Sprint(found), x.want) {
			t.Errorf("%s: %v, want %s", x.endpoint, found, x.want)
		}
		p.DN = func(string) string { return "1001" }
		if a.check(p); len(*a.found.Load()) > 0 {
			t.Errorf("%s is still reported as an alias", x.endpoint)
		}
	}
}

// followingState is the state of a switch that has a journal.
type followingState struct {
	recordedState
	scope
}

func TestWithheldCallerWhoReachesNoPhoneStaysWithheld(t *testing.T) {
	for _, since := range []string{"Newchannel", "Newstate"} { // the carrier withholds it, or the dialplan
		synctest.Test(t, func(t *testing.T) {
			k, events := newConsoleOf(t, followingState{}), eventsOf(t, "flows/closed-announcement")
			i := indexOf(t, events, since, "")
			k.play(events[:i]...)
			k.values[events[0].Get("Uniqueid")+" "+presentationVariable] = "prohib"
			if k.play(events[i]); since == "Newchannel" { // and it is never answered
				events = slices.DeleteFunc(events, func(m *ami.Message) bool { return m.Event() == "Newstate" })
			}
			k.play(events[i+1:]...)
			s := followingScene(t, scope{})
			for _, f := range k.facts {
				s.fact(f)
			}
			s.expectRecords(since, "inbound >5559200 no_answer withheld")
		})
	}
}

func TestMembersPauseIsNoRegistration(t *testing.T) {
	s := followingScene(t, scope{})
	s.play([]*ami.Message{message("DeviceStateChange", map[string]string{"Device": "Queue:7001_pause_PJSIP/1004", "State": "INUSE"})})
	if len(s.told) > 0 || !s.p.Unregistered["1004"] {
		t.Errorf("an unregistered phone's pause gives %q", s.told)
	}
}

func TestCallThatPredatesTheJournalIsNoMissedCall(t *testing.T) {
	events, s := eventsOf(t, "flows/forwarded-to-a-mobile"), officeScene(t)
	hangup := indexOf(t, events, "HangupRequest", "")
	s.play(events[:hangup])
	s.p.Scope = scope{}
	s.play(events[hangup:]).expectRecords("followed from its hang-up", `inbound 5551100>5559100 answered by 95551200 "Pat Caller" gap`)

	events, s = eventsOf(t, "flows/closed-announcement"), officeScene(t)
	hangup = indexOf(t, events, "SoftHangupRequest", "")
	s.play(events[:hangup])
	s.p.Scope = scope{}
	s.play(events[hangup:]).expectRecords("with an unknown presentation", "")
}

func TestLongListOfFollowedCallsIsDivided(t *testing.T) {
	s := followingScene(t, scope{})
	event := func(typ string, n int, phase string) *ami.Message {
		id := fmt.Sprint("a-long-system-name-1798583511.", n)
		return message(typ, map[string]string{"Uniqueid": id, "Linkedid": id, "Channel": "PJSIP/trunk-" + id, "CallerIDNum": "5550100", "ChannelStateDesc": phase, "Timestamp": fmt.Sprint("1798583511.", 100000+n)})
	}
	for n := range 200 {
		if s.play([]*ami.Message{event("Newchannel", n, "Ring"), event("Newstate", n, "Up")}); n%10 == 0 {
			s.p.Silently(func() { s.p.Take(event("Hangup", n, "Up")) })
		}
	}
	for _, f := range s.p.FollowedCalls() {
		if s.fact(f); f.SizeVT() > 3<<10 {
			t.Errorf("a fact has %d bytes", f.SizeVT())
		}
	}
	if all := strings.Join(s.ended(), ";"); strings.Count(all, "live") != 180 || strings.Count(all, "unknown gap") != 20 {
		t.Errorf("records %s", all)
	}
}
