package alarms

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Every kind is raised once and cleared once, though the leader changes before it is an alarm,
// while it is one, and before it is over.
func TestEachOnceWhoeverLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		r.lead()
		var wrong []*apipb.Finding
		var raised, all []string
		for _, kind := range finding.Kinds() {
			if kind.Scope == finding.Promises { // promises_test.go has their timing
				continue
			}
			name := kind.Name
			wrong = append(wrong, kind.New(finding.Unhealthy, "x", "", "is wrong"))
			raised = append(raised, name+" x critical")
			all = append(all, name+" x critical", name+" x cleared")
		}
		r.found(wrong...)
		time.Sleep(lookEvery)
		r.lead()
		time.Sleep(lookEvery)
		r.want("found by two leaders, once by each")
		time.Sleep(lookEvery)
		r.want("found twice by one", raised...)
		r.lead()
		before := r.nodes[0].o.Replica.View().Index()
		time.Sleep(time.Hour)
		r.want("for an hour", raised...)
		if after := r.nodes[0].o.Replica.View().Index(); after != before {
			t.Errorf("alarms that stay took the log from entry %d to %d", before, after)
		}
		r.found()
		time.Sleep((calm - 1) * lookEvery)
		r.lead()
		time.Sleep(time.Hour)
		r.want("over", all...)
	})
}

// What comes and goes is one alarm, until it has stayed away.
func TestFlapping(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		r.lead()
		for range 20 {
			r.found(linkLost)
			time.Sleep(lasting * lookEvery)
			r.found()
			time.Sleep((calm - 1) * lookEvery)
		}
		r.want("a link that comes and goes", "link_lost a minor")
		time.Sleep(time.Minute)
		r.want("a link that came back", "link_lost a minor", "link_lost a cleared")
		for range 20 {
			r.found(linkLost)
			time.Sleep((lasting - 1) * lookEvery)
			r.found()
			time.Sleep(lookEvery)
		}
		r.want("a link that is lost for a moment again and again", "link_lost a minor", "link_lost a cleared")
	})
}

// A leader that dies with a message on its lips leaves it to the next one.
func TestNothingIsLostWithTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		r.lead()
		r.found(linkLost)
		died := make(chan struct{})
		depose := r.depose
		r.set(func() {
			r.out = func() {
				go func() { depose(); close(died) }()
				synctest.Wait() // it has begun, and waits for this
			}
		})
		<-died
		r.want("before it died", "link_lost a minor")
		r.lead()
		time.Sleep(time.Minute)
		r.want("by the next one, too", "link_lost a minor", "link_lost a minor")

		r.set(func() { r.away = true })
		r.found()
		time.Sleep(time.Minute)
		r.lead()
		time.Sleep(time.Minute)
		r.want("while the syslog server was away", "link_lost a minor", "link_lost a minor")
		r.set(func() { r.away = false })
		time.Sleep(2 * retryLast)
		r.want("when it was back", "link_lost a minor", "link_lost a minor", "link_lost a cleared")
	})
}

// The syslog server hears what it missed, as it happened.
func TestTheServerIsAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		r.set(func() { r.away = true })
		r.lead()
		clock := finding.ClockDiffers.New(finding.Degraded, "n3", "", "n3's clock is wrong")
		for _, wrong := range [][]*apipb.Finding{{linkLost}, {linkLost, clock}, {clock}, {}} {
			r.found(wrong...)
			time.Sleep(time.Minute)
		}
		if r.nodes[r.led%3].Unsent() == nil {
			t.Error("nobody says that alarms wait")
		}
		r.set(func() { r.away = false })
		time.Sleep(2 * retryLast)
		if err := r.nodes[r.led%3].Unsent(); err != nil {
			t.Errorf("alarms still wait: %v", err)
		}
		want := []string{"link_lost a minor", "clock_differs n3 minor", "link_lost a cleared", "clock_differs n3 cleared"}
		if got := r.told(); !slices.Equal(got, want) {
			t.Errorf("told %q", got)
		}
	})
}

// A node that can't be asked takes what was wrong there with it, and nobody says that it is over.
func TestASilentNodeIsNotWell(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		r.lead()
		room, link := finding.DiskNearlyFull.New(finding.Degraded, "n3", "", "has little room"), finding.LinkLost.New(finding.Degraded, "a", "", "is down on n3")
		room.Node, link.Node = "n3", "n3"
		r.found(room, link)
		time.Sleep(time.Minute)
		r.set(func() {
			r.status = &apipb.StatusResponse{Members: []*apipb.Member{{Id: "n3", Error: "connection refused"}}}
		})
		time.Sleep(time.Hour)
		r.want("while it is silent", "disk_nearly_full n3 minor", "link_lost a minor")
		r.set(func() { r.status = &apipb.StatusResponse{Members: []*apipb.Member{{Id: "n3"}}} })
		time.Sleep(time.Minute)
		r.want("when it says that all is well", "disk_nearly_full n3 minor", "link_lost a minor", "disk_nearly_full n3 cleared", "link_lost a cleared")
	})
}

// What gets worse is told again, once; that it is better again is told when it is over.
func TestItGetsWorse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		r.lead()
		for _, health := range []string{finding.Degraded, finding.Unhealthy, finding.Degraded, finding.Unhealthy} {
			r.found(finding.DiskNearlyFull.New(health, "n3", "", "has less room"))
			time.Sleep(time.Minute)
		}
		r.found()
		time.Sleep(time.Minute)
		r.want("in the end", "disk_nearly_full n3 minor", "disk_nearly_full n3 critical", "disk_nearly_full n3 cleared")
	})
}

// What is over at once is one message, with how often it was.
func TestStuckCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		r.lead()
		s := newSwitch(r)
		for range 11 {
			s.stuckCall()
			time.Sleep(lookEvery)
		}
		r.lead()
		s.stuckCall()
		time.Sleep(time.Hour)
		r.want("twelve stuck calls", "stuck_calls_cleared pbx minor")
		if said := r.message(0).Text; !strings.HasPrefix(said, "12 stuck calls at switch pbx were cleared (") {
			t.Errorf("said %q", said)
		}
		s.stuckCall()
		time.Sleep(time.Hour)
		r.want("another one later", "stuck_calls_cleared pbx minor", "stuck_calls_cleared pbx minor")
	})
}

// pbx is a switch with one device, that a client monitors.
type pbx struct {
	*rig
	ordinal uint64
}

func newSwitch(r *rig) *pbx {
	s := &pbx{rig: r}
	r.put(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "pbx"}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsm.Link{Name: "a", Switch: "pbx"}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "1000"}}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "t", LifeMs: 1 << 40, Attach: &fsmpb.AttachSession{Node: "n1", Nonce: "x"}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{Session: 1, Attachment: 1, Ordinal: 1, Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: "1000"}}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n1", Term: 2}}})
	s.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "1000", Up: true}}})
	s.snapshot()
	return s
}

func (s *pbx) fact(f *fsmpb.Fact) {
	s.Helper()
	s.ordinal++
	f.Link, f.Epoch, f.Ordinal = "a", 1, s.ordinal
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
}

// snapshot says that there is no call.
func (s *pbx) snapshot() {
	s.fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "1000", Began: s.ordinal, CallsKnown: true}}})
}

// stuckCall is a call that the switch forgets.
func (s *pbx) stuckCall() {
	s.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
		Type: fsmpb.EventType_ORIGINATED, Subject: &fsmpb.SwitchConn{Call: time.Now().String(), Device: "1000"}, Device: &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: "1000"}, Via: "1000",
	}}})
	s.snapshot()
}

func TestClientHasTimeToReconnectBeforeItsAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		r.lead()
		r.found(&apipb.Finding{Name: "client_absent", Object: "ts", Health: finding.Degraded, Client: true})
		time.Sleep(15 * time.Second)
		r.want("after 15 s")
		time.Sleep(5 * time.Second)
		r.want("after 20 s", "client_absent ts minor")
	})
}
