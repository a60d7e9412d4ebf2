package freeswitch

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// testdata/neighbours has calls from the tenant t1.test to the tenant t2.test, recorded on a development
// build of FreeSWITCH 1.11.3. Their public numbers are 5551 or 5552 and an extension. 5559001 is a customer,
// and 5559002 a mobile phone. The attached data of t1 starts with of-a, and that of t2 with of-b.

// neighbourFlows has the call events of each recording and tenant.
var neighbourFlows = map[string]string{
	"callee-confers@t1": "originated 1/101, delivered 1/5552102, established 1/5552102, cleared 1/101, cleared 1/5552102",
	"callee-confers@t2": "delivered 1/102, established 1/102, held 1/102, originated 2/102, delivered 2/103, established 2/103, " +
		"conferenced 1/102, cleared 1/103, cleared 1/101@t1.test, cleared 1/102",
	"callee-consults@t1": "originated 1/101, delivered 1/5552600, established 1/5552600, held 1/101, retrieved 1/101, held 1/101, retrieved 1/101, " +
		"cleared 1/5552600, cleared 1/101",
	"callee-consults@t2": "queued 1/600, delivered 1/102, established 1/102, diverted 1/600, held 1/102, originated 2/102, delivered 2/5559002, " +
		"established 2/5559002, transferred 1/102, cleared 1/5559002, cleared 1/101@t1.test",
	"callee-transfers@t1": "originated 1/101, delivered 1/5552102, established 1/5552102, cleared 1/101, cleared 1/5552102",
	"callee-transfers@t2": "delivered 1/102, established 1/102, held 1/102, originated 2/102, delivered 2/103, established 2/103, " +
		"transferred 1/102, transferred 1/103, delivered 1/5559002, established 1/5559002, cleared 1/101@t1.test, cleared 1/5559002",
	"caller-consults@t1": "originated 1/101, delivered 1/5552102, established 1/5552102, held 1/101, originated 2/101, delivered 2/5559002, " +
		"established 2/5559002, transferred 1/101, cleared 1/5552102, cleared 1/5559002",
	"caller-consults@t2": "delivered 1/102, established 1/102, cleared 1/102, cleared 1/101@t1.test",
	"caller-transfers@t1": "originated 1/101, delivered 1/5552102, established 1/5552102, transferred 1/101, delivered 1/5559002, " +
		"established 1/5559002, cleared 1/5559002, cleared 1/5552102",
	"caller-transfers@t2": "delivered 1/102, established 1/102, cleared 1/101@t1.test, cleared 1/102",
	"click-to-call@t1":    "service_initiated 1/101, originated 1/101, delivered 1/5552102, established 1/5552102, cleared 1/5552102, cleared 1/101",
	"click-to-call@t2": "delivered 1/102, established 1/102, held 1/102, transferred 1/102, delivered 1/103, established 1/103, cleared 1/103, " +
		"cleared 1/101@t1.test",
	"customer-attended@t1": "delivered 1/101, established 1/101, held 1/101, originated 2/101, delivered 2/5552600, established 2/5552600, " +
		"transferred 1/101, cleared 1/5559001, cleared 1/5552600",
	"customer-attended@t2": "queued 1/600, delivered 1/102, established 1/102, diverted 1/600, cleared 1/external, cleared 1/102",
	"customer-blind@t1": "delivered 1/101, established 1/101, transferred 1/101, delivered 1/5552102, established 1/5552102, cleared 1/5552102, " +
		"delivered 1/103, established 1/103, cleared 1/5559001, cleared 1/103",
	"customer-blind@t2": "delivered 1/102, established 1/102, transferred 1/102, cleared 1/5559001",
	"customer-by-phone@t1": "delivered 1/101, established 1/101, held 1/101, originated 2/101, delivered 2/5552102, established 2/5552102, " +
		"transferred 1/101, cleared 1/5552102, cleared 1/5559001",
	"customer-by-phone@t2": "delivered 1/102, established 1/102, cleared 1/102, cleared 1/101@t1.test",
	"follow-me@t1":         "delivered 1/101, delivered 1/5552102, cleared 1/101, established 1/5552102, cleared 1/5552102, cleared 1/5559001",
	"follow-me@t2":         "delivered 1/102, established 1/102, held 1/102, retrieved 1/102, cleared 1/102, cleared 1/5559001",
	"room@t1":              "originated 1/101, delivered 1/5552800, established 1/5552800, cleared 1/101, cleared 1/5552800",
	"room@t2": "originated 1/102, established 1/800, cleared 1/800, established 1/5559001, conferenced 1/102, cleared 1/101@t1.test, " +
		"cleared 1/5559001, cleared 1/102",
	"unanswered@t1": "originated 1/101, delivered 1/5552111, failed 1/5552111, cleared 1/101, cleared 1/5552111, originated 2/101, " +
		"delivered 2/5552700, cleared 2/101, cleared 2/5552700, originated 3/101, delivered 3/5552600, established 3/5552600, cleared 3/101, cleared 3/5552600",
	"unanswered@t2": "delivered 1/111, failed 1/111, cleared 1/101@t1.test, cleared 1/111, delivered 2/102, delivered 2/101, " +
		"cleared 2/101@t1.test, cleared 2/101, cleared 2/102, queued 3/600, cleared 3/101@t1.test, cleared 3/600",
}

// neighbourFlow is a recording as one tenant receives it.
type neighbourFlow struct {
	recording
	domain, events string
}

func loadNeighbourFlow(t *testing.T, flow string) neighbourFlow {
	name, tenant, _ := strings.Cut(flow, "@")
	return neighbourFlow{load(t, "neighbours/"+name), tenant + ".test", neighbourFlows[flow]}
}

func eachNeighbourFlow(t *testing.T, test func(*testing.T, neighbourFlow)) {
	for flow := range neighbourFlows {
		t.Run(flow, func(t *testing.T) { test(t, loadNeighbourFlow(t, flow)) })
	}
}

func (f neighbourFlow) lead(t *testing.T) *desk {
	d := &desk{pbx: newPBX(t, f.recording), k: newCluster()}
	d.c = d.open(d.link(d.k, f.domain))
	d.k.lead(d.c)
	return d
}

// wantNoLeak fails if facts have a name, a number or data of the other tenant.
func (f neighbourFlow) wantNoLeak(t *testing.T, facts ...any) {
	t.Helper()
	secrets := map[string]string{"t1.test": `foreign|of-b|t2\.test`, "t2.test": "foreign|of-a|10[23]@t1"}[f.domain]
	for _, number := range []string{"5559001", "5559002"} {
		if !strings.Contains(f.events, number) {
			secrets += "|" + number
		}
	}
	if leak := regexp.MustCompile(secrets).FindString(fmt.Sprint(facts...)); leak != "" {
		t.Errorf("the facts have %s", leak)
	}
}

// bodies returns the facts without their checkpoints, which no client receives.
func (k *cluster) bodies() (all []any) {
	synctest.Wait()
	for _, f := range locked(k, func() []*fsmpb.Fact { return k.facts }) {
		all = append(all, f.GetCall(), f.GetDeviceSnapshot(), f.GetAgent())
	}
	return all
}

var otherThanCallEvents = regexp.MustCompile(`, (agent_|call_information)[^,]*`)

// At each mark, a resync must find no gap, and a new connection takes over from the checkpoint.
func TestNeighbourIsOneExternalParty(t *testing.T) {
	eachNeighbourFlow(t, func(t *testing.T, f neighbourFlow) {
		synctest.Test(t, func(t *testing.T) {
			d := f.lead(t)
			for _, item := range f.Stream {
				if mark := d.play(f.recording, item); mark != "" {
					f.checkDumps(t, d, mark)
					standby := d.open(d.link(d.k, f.domain))
					synctest.Wait()
					d.c.Close()
					d.c = standby
					d.k.lead(standby)
				}
			}
			if got := otherThanCallEvents.ReplaceAllString(d.k.events(), ""); got != f.events {
				t.Errorf("\ngot  %s\nwant %s", got, f.events)
			}
			f.wantNoLeak(t, d.k.bodies()...)
		})
	})
}

// checkDumps resyncs the active link, and compares it with one that has no checkpoint.
func (f neighbourFlow) checkDumps(t *testing.T, d *desk, mark string) {
	d.c.WithEventLock(func() { d.c.Look(func(error) {}) })
	time.Sleep(2 * eventLag)
	listed := d.open(d.link(newCluster(), f.domain))
	defer listed.Close()
	if got, want := calls(listed), calls(d.c); got != want {
		t.Errorf("at mark %s the dumps give %q, want %q", mark, got, want)
	}
	listed.WithEventLock(func() {
		f.wantNoLeak(t, listed.Model.FollowedCalls(), listed.Model.Snapshot("101"), listed.Model.Snapshot("102"))
	})
}

func TestSwappedEventsRevealNothingOfTheNeighbour(t *testing.T) {
	eachNeighbourFlow(t, func(t *testing.T, f neighbourFlow) {
		events := parseEvents(f.recording)
		for i := range len(events) - 1 {
			if events[i+1].Time().Sub(events[i].Time()) > 100*time.Millisecond {
				continue
			}
			swapped := slices.Clone(events)
			swapped[i], swapped[i+1] = swapped[i+1], swapped[i]
			var facts []any
			p := modelOf(newCluster(), f.domain)
			p.Emit = func(f *fsmpb.Fact) { facts = append(facts, f) }
			for _, e := range swapped {
				p.Take(e)
			}
			f.wantNoLeak(t, facts...)
			if t.Failed() || len(p.Calls) > 0 {
				t.Fatalf("with event %d (%s) behind %s, which leaves %d calls", i, events[i].Name(), events[i+1].Name(), len(p.Calls))
			}
		}
	})
}

func TestRequestsStayWithinTheTenant(t *testing.T) {
	ticket := &fsmpb.CallData{Named: &fsmpb.VariableSet{Variables: []*fsmpb.Variable{{Name: "ticket", Value: []byte("7")}}}}
	for _, c := range []struct {
		flow, mark, dn string
		service        fsmpb.Service
		want           string
	}{
		{"click-to-call@t1", "talking", "101", fsmpb.Service_ASSOCIATE_DATA, ""},
		{"click-to-call@t2", "talking", "102", fsmpb.Service_ASSOCIATE_DATA, "uuid_setvar <102> ticket 7"},
		{"callee-confers@t1", "conference", "101", fsmpb.Service_CLEAR_CALL, "uuid_kill <101>"},
		{"callee-consults@t1", "consulting", "101", fsmpb.Service_CLEAR_CALL, "uuid_kill <101>"},
	} {
		f := loadNeighbourFlow(t, c.flow)
		synctest.Test(t, func(t *testing.T) {
			d := f.lead(t)
			d.playUntil(f.recording, c.mark)
			if got := d.start(d.order(c.dn, &fsmpb.Request{Service: c.service, Data: ticket})); got != c.want {
				t.Errorf("%s: %v sends %q, want %q", c.flow, c.service, got, c.want)
			}
		})
	}
}

// A channel that is already answered has no event between its arrival in a menu and its hang-up.
func TestInputInTheNeighboursMenuIsNoCallData(t *testing.T) {
	f := loadNeighbourFlow(t, "click-to-call@t1")
	p := modelOf(newCluster(), f.domain)
	p.Emit = func(fact *fsmpb.Fact) { f.wantNoLeak(t, fact) }
	for _, e := range parseEvents(f.recording) {
		inMenu := e["Caller-Context"] == "t2.test"
		if inMenu {
			e[variable+"ticket"] = "of-b"
		}
		if !inMenu || e.Name() == "CHANNEL_HANGUP" && p.Channels[e[channelID]] != nil {
			p.Take(e)
		}
	}
}

func TestNumberStaysWithheldAfterTheNeighboursTransfer(t *testing.T) {
	f := loadNeighbourFlow(t, "caller-consults@t2")
	p := modelOf(newCluster(), f.domain)
	var last *fsmpb.CallEvent
	p.Emit = func(fact *fsmpb.Fact) {
		if fact.GetCall().GetVia() != "" {
			last = fact.GetCall()
		}
	}
	for _, e := range parseEvents(f.recording) {
		e["Caller-Privacy-Hide-Number"] = "true"
		p.Take(e)
	}
	if !slices.Equal(last.GetWithheld(), []string{"101@t1.test"}) {
		t.Errorf("the last event is %v", last)
	}
}
