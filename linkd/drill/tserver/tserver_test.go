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
		s := New(Options{Devices: []string{"1000"}})
		read := func(text string) *element {
			e, err := parse([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			return e
		}
		start := func() {
			s.monitorStarted(nil, "1000", read("<MonitorStartResponse><monitorCrossRefID>x</monitorCrossRefID></MonitorStartResponse>"))
		}
		send := func(event, local string) {
			s.event(read("<" + event + "><monitorCrossRefID>x</monitorCrossRefID><connection><callID>7</callID><deviceID>1000</deviceID></connection>" +
				"<localConnectionInfo>" + local + "</localConnectionInfo></" + event + ">"))
		}
		s.monitors["1000"].xref, s.monitors["1000"].synced = "x", true
		start()
		send("EstablishedEvent", "connected")
		send("HeldEvent", "hold")
		time.Sleep(3 * replayWindow)
		s.linkLost()
		start()
		send("HeldEvent", "hold")
		send("RetrievedEvent", "connected")
		if r := s.Report(); r.Repeats != 1 || r.FaultN != 0 {
			t.Errorf("%d repeats, faults %v; want 1 and none", r.Repeats, r.Faults)
		}
	})
}
