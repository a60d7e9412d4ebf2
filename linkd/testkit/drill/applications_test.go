package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/ciscoapp"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// protocolVersions are those of the applications beside the T-Servers: each changed the messages.
var protocolVersions = []uint32{14, 19, 20, 24}

// Applications for Cisco CTI Server, each with two of the three nodes' addresses, hear what T-Servers
// hear while leaders are killed, and each of their requests is answered once.
func TestApplicationsAmongTServers(t *testing.T) {
	short.Skip(t)
	onVirtualTime(t, SceneOptions{Rate: times(20.0, 3), Agents: times(100, 30), Seed: 41, Journal: true, Serve: "any", Applications: protocolVersions}, func(t *testing.T, s *stage) {
		answered := s.keepAsking()
		for i := range times(20, 2) {
			if err := sleep(s.ctx, alignTime); err != nil { // the standby hears all that happens until then
				t.Fatal(err)
			}
			since, said := s.mark(), s.said()
			s.killLeader(i)
			s.everyEventTold(since)
			s.everyEventSaid(since, said)
		}
		answered()
	})
}

// A thousand clients, most of them agents' desktops, lose their node with the leader and open again at
// the other that they know. Each of them gets a session again.
func TestThousandApplicationsOpenAgain(t *testing.T) {
	short.Skip(t)
	const all = 1000
	onVirtualTime(t, SceneOptions{Rate: 5, Agents: 900, Seed: 42, Serve: "any", Applications: []uint32{24}}, func(t *testing.T, s *stage) {
		bridge := s.Applications[0]
		s.Applications = nil // the thousand are others
		leader, err := s.Cluster.Leader(s.ctx)
		if err != nil {
			t.Fatal(err)
		}
		others := slices.DeleteFunc(slices.Clone(s.Cluster.Nodes), func(p *Process) bool { return p == leader })
		clients, stop := context.WithCancel(s.ctx)
		var running sync.WaitGroup
		t.Cleanup(func() { stop(); running.Wait() })
		var pinned atomic.Bool // or a rejected OPEN_REQ moves an application to a node that survives
		pinned.Store(true)
		for i := range all {
			o := ciscoapp.Options{Name: fmt.Sprintf("application %d", i), Version: 24, Sides: [2]string{leader.Cisco, others[i%2].Cisco}, Devices: s.Devices, Dial: s.Cluster.Platform.Dialer("").DialContext}
			if i < 900 {
				o.Desktop = fmt.Sprint(1000 + i)
				o.Name, o.Devices = "desktop "+o.Desktop, []string{o.Desktop}
			}
			o.Pinned = pinned.Load
			a := ciscoapp.New(o)
			s.Applications = append(s.Applications, a)
			running.Go(func() { a.Run(clients) })
		}
		sessions := make([]int, all)
		s.allOpenAfter(sessions)
		for i, a := range s.Applications {
			sessions[i] = a.Report().Openings
		}
		pinned.Store(false)
		leader.Kill()
		s.allOpenAfter(sessions)
		var away []time.Duration
		for _, a := range s.Applications {
			r := a.Report()
			if away = append(away, r.Away); r.FaultN > 0 {
				t.Errorf("%s: %v", a.Name(), r.Faults)
			}
		}
		faults := bridge.Report().Faults
		for _, c := range s.TServers {
			faults = append(faults, c.Report().Faults...)
		}
		if len(faults) > 0 {
			t.Errorf("the other clients received illegal events: %v", faults)
		}
		slices.Sort(away)
		t.Logf("without a session: half of them at most %v, all %v", away[all/2], away[all-1])
	})
}

// allOpenAfter waits until each application is in a later session than the given one. The limit
// allows for several OPEN_REQs that expire, after 30 s each.
func (s *stage) allOpenAfter(sessions []int) {
	s.t.Helper()
	limit, cancel := context.WithTimeout(s.ctx, 3*time.Minute)
	defer cancel()
	for i, a := range s.Applications {
		if err := a.WaitOpen(limit, sessions[i]+1); err != nil {
			s.t.Fatal(err)
		}
	}
}

// keepAsking has each application put a call of its own on hold and take it back, until stop is
// called, which checks that each request was answered once.
func (s *stage) keepAsking() (stop func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	var asking sync.WaitGroup
	s.t.Cleanup(func() { cancel(); asking.Wait() })
	for i, a := range s.Applications {
		device := fmt.Sprint(1912 + i)
		call := s.do(switchsim.Move{Action: "inbound", To: device})
		s.do(switchsim.Move{Action: "answer", Device: device, Call: call})
		asking.Go(func() { s.holdAndRetrieve(ctx, a, device, call) })
	}
	return func() {
		s.t.Helper()
		cancel()
		asking.Wait()
		for _, a := range s.Applications {
			r := a.Report()
			s.t.Logf("%s: %d answers to %d requests in %d sessions", a.Name(), r.Answers, r.Requests, r.Openings)
			if r.Answers == 0 || r.Requests-r.Answers > uint64(r.Openings-1) { // a node takes along what it didn't pass on
				s.t.Errorf("%s made %d requests and has %d answers", a.Name(), r.Requests, r.Answers)
			}
		}
	}
}

// said is how much each application was told at a mark.
func (s *stage) said() (n []int) {
	for _, a := range s.Applications {
		n = append(n, len(a.Journal()))
	}
	return n
}

// notOfCalls are events that Cisco's applications aren't told, or as a change of a call's data.
var notOfCalls = []string{"callInformation", "digitsGenerated"}

// everyEventSaid is everyEventTold for applications, which hear of each event once and not on each
// device's monitor.
func (s *stage) everyEventSaid(since mark, said []int) {
	s.t.Helper()
	journals := make([][]ciscoapp.Entry, len(s.Applications))
	for i, a := range s.Applications { // before the switch is asked: it goes on meanwhile
		journals[i] = a.Journal()[said[i]:]
	}
	happened := map[string][]tserver.Entry{}
	for _, tr := range s.Switch.History(since.seq - min(since.seq, underWay)) {
		if name := tserver.EventName(tr.Event); name != "" && !slices.Contains(notOfCalls, tr.Event) && len(tr.Heard) > 0 && slices.Contains(s.Devices, tr.Device) {
			happened[tr.Device] = append(happened[tr.Device], tserver.Entry{Event: name, Subject: tr.Device})
		}
	}
	for i, a := range s.Applications {
		told, compared := map[string][]tserver.Entry{}, 0
		for _, e := range journals[i] {
			if slices.Contains(s.Devices, e.Subject) {
				told[e.Subject] = append(told[e.Subject], tserver.Entry{Event: ecma(e.Event), Subject: e.Subject, Link: e.Opening})
			}
		}
		for device, have := range told {
			compared += len(have)
			s.follow(a.Name(), device, happened[device], have)
		}
		s.t.Logf("%s: %d events compared with what the switch did", a.Name(), compared)
		if compared < 100 {
			s.t.Errorf("%s: only %d events were compared", a.Name(), compared)
		}
	}
}

// ecma is the name in ECMA-323 of an event of Cisco's.
func ecma(event string) string {
	words := strings.Split(strings.ToLower(strings.TrimPrefix(event, "CALL_")), "_")
	for i, w := range words {
		words[i] = strings.ToUpper(w[:1]) + w[1:]
	}
	name := strings.Join(words, "")
	if name == "TransferredEvent" {
		return "TransferedEvent"
	}
	return name
}

// answerLimit is how long a request may take, over a failover too.
const answerLimit = 20 * time.Second

// timeout is the status code of a request of which nobody knows what came of it.
const timeout = 16

// holdAndRetrieve has an application put a call on hold and take it back until ctx ends. What it is
// told of each request must be what the switch did.
func (s *stage) holdAndRetrieve(ctx context.Context, a *ciscoapp.Application, device, call string) {
	requests := map[string]string{"connected": "HOLD_CALL", "hold": "RETRIEVE_CALL"}
	state, doubtful := "connected", false
	for sleep(ctx, times(50*time.Millisecond, 300*time.Millisecond)) == nil {
		is := s.stateAt(call, device)
		if doubtful {
			state = is
		}
		if is != state {
			s.t.Errorf("%s: by its requests and their answers %s is %s, and at the switch %s", a.Name(), device, state, is)
			return
		}
		request := requests[state]
		opening := a.Report().Openings
		limit, cancel := context.WithTimeout(s.ctx, answerLimit)
		answer, err := a.Control(limit, request+"_REQ", device)
		cancel()
		switch {
		case errors.Is(err, context.DeadlineExceeded) && a.Report().Openings == opening:
			s.t.Error(err)
			return
		case err != nil: // the node that it was asked died with it, so it must not have been done
		case answer.Name == request+"_CONF":
			state, doubtful = map[string]string{"connected": "hold", "hold": "connected"}[state], false
		case answer.Name == "FAILURE_CONF" && answer.Numbers["StatusCode"] == timeout:
			doubtful = true
		default:
			s.t.Logf("%s: %s is answered by %s %v; at the switch the call is %s", a.Name(), request, answer.Name, answer.Numbers, s.stateAt(call, device))
		}
	}
}

// stateAt is how a device's part in a call is at the switch.
func (s *stage) stateAt(call, device string) string {
	for _, c := range s.Switch.Truth().Calls {
		for _, p := range c.Connections {
			if c.ID == call && p.Device == device {
				return string(p.State)
			}
		}
	}
	return "gone"
}
