package freeswitch

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

const diallerRecords = `101 answered [101] by=699 hangup=; 5559004 answered [101] by=101 hangup=5559004; ` +
	`5559005 answered [101] by=101 hangup=5559005; 5559006 answered [101] by=101 hangup=5559006`

// recordFlows has the records of the calls in testdata/records. Their dialplan behaves like FusionPBX's.
var recordFlows = map[string]string{
	"agent-leaves-during-the-announcement":  `5559001 answered [600 101 102] by=102 hangup=102 (answered)`,
	"call-back":                             `5559002 answered [600 101] by=101 hangup=101 (answered)`,
	"caller-leaves-during-the-announcement": `5559001 abandoned [600 101] by= hangup=5559001 (abandoned)`,
	"client-clears-callee":                  `5559001 answered [101] by=101 hangup=101`,
	"cut-off-caller-is-not-blamed":          `5559001 answered [101] by=101 hangup=`,
	"dialler":                               diallerRecords,
	"dialler-names-customer-first":          diallerRecords,
	"mailbox-after-queue":                   `5559001 voicemail [602 101] by= hangup=5559001 (timed_out)`,
	"mailbox-after-ringing":                 `5559001 voicemail [104] by= hangup=5559001`,
	"mailbox-behind-loopback":               `5559001 voicemail [] by= hangup=`,
	"mailbox-directly":                      `5559001 voicemail [101] by= hangup=5559001`,
	"mailbox-from-a-phone":                  `102 voicemail [102 101] by= hangup=102`,
	"mailbox-of-an-absent-phone":            `5559001 voicemail [105] by= hangup=5559001`,
	"queue-agent-stays-on-the-line":         `101 answered [101] by=699 hangup=; 5559001 answered [600 101] by=101 hangup=5559001 (answered); 5559003 answered [600 101] by=101 hangup=5559003 (answered)`,
	"rings-out-to-announcement":             `5559001 no_answer [101] by= hangup=`,
	"rings-out-to-menu":                     `5559001 abandoned [101] by= hangup=5559001`,
	"standby-agent-hears-announcements":     `101 answered [101] by=699 hangup=; 5559001 abandoned [600 101] by= hangup=5559001 (abandoned); 5559003 answered [600 101] by=101 hangup=101 (answered)`,
	"switch-clears-call":                    `5559001 answered [101] by=101 hangup=`,
}

// journalled returns a state with a journal, and the function that commits a fact of its switch.
func journalled(t *testing.T) (*grouptest.PBX, func(*fsmpb.Fact)) {
	s := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel)
	var devices []*fsmpb.DeviceSetup
	for _, dn := range dns {
		devices = append(devices, &fsmpb.DeviceSetup{Id: dn, Kind: newCluster().Kind(dn)})
	}
	s.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "acme", Protocol: "freeswitch"}}}})
	s.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsm.Link{Name: "esl", Switch: "acme", Address: "pbx:8021"}}}})
	s.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "acme", Devices: devices}}})
	s.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: "acme"}}}}})
	epoch := s.Must(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "acme", Link: "esl", Node: "n1", Term: 1}}})
	var ordinal uint64
	commit := func(f *fsmpb.Fact) {
		ordinal++
		f.Link, f.Epoch, f.Ordinal = "esl", epoch, ordinal
		s.Must(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
	}
	for _, dn := range dns {
		commit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: dn, Up: true}))
		commit(driver.SnapshotFact(&fsmpb.DeviceSnapshot{Device: dn, CallsKnown: true}))
	}
	return s, commit
}

// recordsOf describes the records of some events. After each, the model continues from its notes, as a
// restarted node does.
func recordsOf(t *testing.T, events []esl.Event) string {
	s, commit := journalled(t)
	p := modelOf(newCluster(), "acme.test")
	for _, e := range slices.DeleteFunc(slices.Clone(events), p.isStrayStep) {
		var facts []*fsmpb.Fact
		p.Emit = func(f *fsmpb.Fact) { facts = append(facts, f) }
		p.Take(e)
		softswitch.Number(facts, e.ID())
		for _, f := range facts {
			commit(f)
		}
		known, _ := callgraph.Restore(p.Notes(), p.Directory)
		p.TakeCheckpoint(known, true)
	}
	var all []string
	for x := range s.View().JournalAfter("acme", 0) {
		if c := fsm.EventOf(x).Call; c.GetEnded() {
			all = append(all, describeRecord(c))
		}
	}
	return strings.Join(all, "; ")
}

func describeRecord(c *fsmpb.CallRecord) string {
	var dns []string
	for _, p := range c.Parties {
		if p.Dn {
			dns = append(dns, p.Device)
		}
	}
	text := fmt.Sprintf("%s %v %v by=%s hangup=%s", c.Calling, c.Outcome, dns, c.AnsweredBy, c.HungUpBy)
	for _, v := range c.Visits {
		text += fmt.Sprintf(" (%v)", v.Result)
	}
	return strings.ToLower(text)
}

func TestRecordStatesOnlyWhatFreeSWITCHHasShown(t *testing.T) {
	for name, want := range recordFlows {
		if got := recordsOf(t, parseEvents(load(t, "records/"+name))); got != want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, want)
		}
	}
}

// Several event threads can swap the events of one moment, and a hang-up need not name its cause.
func TestSwappedEventsChangeNoRecord(t *testing.T) {
	for name, want := range recordFlows {
		events := parseEvents(load(t, "records/"+name))
		for _, e := range events {
			delete(e, variable+"last_bridge_hangup_cause")
		}
		for i, next := range events[1:] {
			if next.Time().Sub(events[i].Time()) > 50*time.Millisecond {
				continue
			}
			want := want
			if endedByParty(events[i]) && events[i][variable+"cc_agent_type"] == "uuid-standby" && next.Name() == "CHANNEL_HANGUP" {
				want = strings.Replace(want, "hangup=101", "hangup=", 1) // the caller's end has closed the record
			}
			swapped := slices.Clone(events)
			swapped[i], swapped[i+1] = next, events[i]
			if got := recordsOf(t, swapped); got != want {
				t.Errorf("%s, with event %d, %s, behind %s:\n got %s\nwant %s", name, i, events[i].Name(), next.Name(), got, want)
			}
		}
	}
}

func TestVisitIsAnsweredWithoutItsBridgeEvent(t *testing.T) {
	const name = "agent-leaves-during-the-announcement"
	events := slices.DeleteFunc(parseEvents(load(t, "records/"+name)), func(e esl.Event) bool { return e.Name() == "CHANNEL_BRIDGE" })
	if got := recordsOf(t, events); got != recordFlows[name] {
		t.Error(got)
	}
}

func TestCallerWhoLeavesWhileTheBridgeIsSetUpHasAbandoned(t *testing.T) {
	const name = "caller-leaves-during-the-announcement"
	events := parseEvents(load(t, "records/"+name))
	start := slices.IndexFunc(events, func(e esl.Event) bool { return e["CC-Action"] == "bridge-agent-start" })
	agent, caller := events[start][channelID], events[start]["CC-Member-Session-UUID"]
	peers := map[string]string{agent: caller, caller: agent}
	for _, e := range events[start+1:] {
		e[variable+"bridge_uuid"], e[bridgedAt] = peers[e[channelID]], "0"
	}
	if got := recordsOf(t, events); got != recordFlows[name] {
		t.Errorf("got %s\nwant %s", got, recordFlows[name])
	}
}

func TestAgentWhoAnswersAfterTheVisitHasNotAnsweredTheCall(t *testing.T) {
	events := parseEvents(load(t, "records/caller-leaves-during-the-announcement"))
	events = slices.DeleteFunc(events, func(e esl.Event) bool { return strings.HasPrefix(e["CC-Action"], "bridge-agent") })
	answer := slices.IndexFunc(events, func(e esl.Event) bool { return e.Name() == "CHANNEL_ANSWER" && e["Call-Direction"] == "outbound" })
	end := slices.IndexFunc(events, func(e esl.Event) bool { return e["CC-Action"] == "member-queue-end" })
	events = slices.Concat(events[:answer], events[end:end+1], events[answer:end], events[end+1:])
	const want = "5559001 abandoned [600 101] by= hangup=5559001 (abandoned)"
	if got := recordsOf(t, events); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func TestMailboxScriptReachesTheModel(t *testing.T) {
	events := parseEvents(load(t, "records/mailbox-directly"))
	script := events[slices.IndexFunc(events, func(e esl.Event) bool { return e["Application"] == "lua" })]
	if modelOf(newCluster(), "acme.test").isStrayStep(script) {
		t.Error("the event is dropped")
	}
}

func TestScriptThatReturnsAtOnceIsNoMailbox(t *testing.T) {
	for _, name := range []string{"mailbox-after-ringing", "mailbox-directly"} {
		events := parseEvents(load(t, "records/"+name))
		start := slices.IndexFunc(events, isMailboxScript)
		end := maps.Clone(events[start])
		end["Event-Name"] = mailboxEnds.Name
		if got := recordsOf(t, slices.Insert(events, start+1, end)); got == "" || strings.Contains(got, "voicemail") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestLevel18KeepsADiallersAgentInOneCall(t *testing.T) {
	for level, want := range map[uint32]bool{18: true, 19: false} {
		k := newCluster()
		k.level = level
		p := modelOf(k, "acme.test")
		events := parseEvents(load(t, "records/dialler"))
		for _, e := range events[:len(events)-1] { // the last is the agent's hang-up
			p.Take(e)
		}
		if got := p.ChannelsOf("101")[0].InCall(); got != want {
			t.Errorf("level %d: after its customers, the agent is in a call: %t", level, got)
		}
	}
}

func TestOnlyABridgeThatTheCustomerLeadsHidesTheAgentsParking(t *testing.T) {
	const parks = variable + "park_after_bridge"
	for _, x := range []struct {
		e    esl.Event
		want callgraph.Parking
	}{
		{esl.Event{"Event-Name": "CHANNEL_BRIDGE", channelID: "agent", parks: "true"}, callgraph.Parked},
		{esl.Event{"Event-Name": "CHANNEL_BRIDGE", channelID: "agent"}, callgraph.NotParked},
		{esl.Event{"Event-Name": "CHANNEL_BRIDGE", channelID: "customer"}, callgraph.MayBeParked},
		{esl.Event{"Event-Name": "CHANNEL_BRIDGE", channelID: "customer", variable + consultsBy: "loopback"}, callgraph.NotParked},
		{esl.Event{"Event-Name": "CUSTOM", channelID: "customer"}, callgraph.NotParked}, // a retrieval from a parking slot
	} {
		if got := parkingOf(&callgraph.Channel{ID: "agent"}, x.e); got != x.want {
			t.Errorf("%v: parking %d, want %d", x.e, got, x.want)
		}
	}
}
