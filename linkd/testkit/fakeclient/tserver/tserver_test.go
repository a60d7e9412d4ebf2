package tserver

import (
	"testing"
	"testing/synctest"
	"time"
)

// A node that is cut off stays silent for seconds before its client leaves it. The next node
// replays what came just before the silence.
func TestReplayAfterASilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScripted(t)
		s.send("EstablishedEvent", "connected")
		s.send("HeldEvent", "hold")
		time.Sleep(3 * replayWindow)
		s.reconnect()
		s.send("HeldEvent", "hold")
		s.send("RetrievedEvent", "connected")
		if r := s.Report(); r.Repeats != 1 || r.FaultN != 0 {
			t.Errorf("%d repeats, faults %v; want 1 and none", r.Repeats, r.Faults)
		}
	})
}

func TestEventAfterASnapshotIsNoReplay(t *testing.T) {
	s := newScripted(t)
	s.send("EstablishedEvent", "connected")
	s.send("HeldEvent", "hold")
	s.send("RetrievedEvent", "connected")
	s.reconnect()
	s.monitors["1000"].synced = false // as after messagesLost
	s.snapshot("1000", s.read("<R><crossRefIDorSnapshotData><snapshotData><info><connectionIdentifier><callID>7</callID></connectionIdentifier>"+
		"<localCallState><simpleCallState>hold</simpleCallState></localCallState></info></snapshotData></crossRefIDorSnapshotData></R>"))
	s.send("RetrievedEvent", "connected")
	if got := s.monitors["1000"].parts["7"]; got != "connected" {
		t.Errorf("the call is %q after Retrieved, want connected", got)
	}
}

// scripted is a T-Server without a link that monitors 1000.
type scripted struct {
	*TServer
	t *testing.T
}

func newScripted(t *testing.T) scripted {
	s := scripted{New(Options{Devices: []string{"1000"}}), t}
	s.monitors["1000"].xref, s.monitors["1000"].synced = "x", true
	s.startMonitor()
	return s
}

func (s scripted) read(text string) *element {
	e, err := parse([]byte(text))
	if err != nil {
		s.t.Fatal(err)
	}
	return e
}

func (s scripted) startMonitor() {
	s.monitorStarted(nil, "1000", s.read("<MonitorStartResponse><monitorCrossRefID>x</monitorCrossRefID></MonitorStartResponse>"))
}

func (s scripted) reconnect() {
	s.linkLost()
	s.startMonitor()
}

func (s scripted) send(event, local string) {
	s.event(s.read("<" + event + "><monitorCrossRefID>x</monitorCrossRefID><connection><callID>7</callID><deviceID>1000</deviceID></connection>" +
		"<localConnectionInfo>" + local + "</localConnectionInfo></" + event + ">"))
}
