package cstaserver

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Requests wait for a leader; without one they are refused in the end, and the
// client may ask again.
func TestNoLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{})
		n.role.set(false, false, true)
		cl.Mute(true)
		c := n.client(4)
		start := "<MonitorStart><monitorObject><deviceObject>1000</deviceObject></monitorObject></MonitorStart>"
		c.send("0001", start)
		c.send("0002", start)
		c.quiet() // heartbeats are answered meanwhile
		begun := time.Now()
		refused := " <CSTAErrorCode><systemResourceAvailibility>networkOutOfService</systemResourceAvailibility></CSTAErrorCode>"
		c.expect("0001"+refused, "0002"+refused)
		if d := time.Since(begun); d != 10*time.Second {
			t.Errorf("refused after %v", d)
		}
		cl.Mute(false)
		n.role.set(true, true, true)
		c.expect("9000 " + statusNormal)
		if got := n.monitored(c, "1000"); got != "1" {
			t.Error(got)
		}
	})
}

// An interruption shorter than that is not noticed.
func TestLeaderComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		cl.Mute(true)
		c.send("0001", "<MonitorStart><monitorObject><deviceObject>1000</deviceObject></monitorObject></MonitorStart>")
		c.send("0002", "<MonitorStop><monitorCrossRefID>1</monitorCrossRefID></MonitorStop>")
		time.Sleep(3 * time.Second)
		cl.Mute(false)
		if got := c.started("0001"); got != "2" {
			t.Error(got)
		}
		c.expect("0002 <MonitorStopResponse/>")
	})
}

// A T-Server that starts all its monitors at once has them all, in its order.
func TestManyMonitorsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := start(t, cl, Options{})
		c := n.client(6)
		n.monitored(c, "1000")
		n.monitored(c, "1001")
		const many = 2000
		go func() {
			for i := range uint64(many) {
				c.send(invokeOf(i), "<MonitorStart><monitorObject><deviceObject>"+decimal(1000+i%2)+"</deviceObject></monitorObject></MonitorStart>")
			}
		}()
		for i := range uint64(many) {
			if got := c.started(invokeOf(i)); got != decimal(i+3) {
				t.Fatalf("%d: cross reference ID %s", i, got)
			}
		}
		c.send("0001", "<GetMonitors/>")
		c.expect("0001 <GetMonitorsResponse><crossRefIDorRegistrationData><serviceCrossRefID>1</serviceCrossRefID></crossRefIDorRegistrationData></GetMonitorsResponse>")
		got := 0
		for {
			f := c.next()
			got += strings.Count(f.xml, "<monitorListEntry>")
			if strings.Contains(f.xml, "<lastSegment>true</lastSegment>") {
				break
			}
		}
		if got != many+2 {
			t.Errorf("%d monitors", got)
		}
	})
}

func invokeOf(i uint64) string { return ("0000" + decimal(i))[len(decimal(i)):] }

// A session that an operator or its deadline ends takes its connection along.
func TestSessionEnds(t *testing.T) {
	for name, x := range map[string]struct{ explicit bool }{"implicit": {false}, "explicit": {true}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000")
				n := start(t, cl, Options{})
				c := n.client(4)
				want := "9000 " + status("disabled")
				if x.explicit {
					c.session("", "1")
					want = "9001 <ApplicationSessionTerminated><sessionID>1</sessionID><sessionTermReason><serverTermReason>the session ended: by hand</serverTermReason></sessionTermReason></ApplicationSessionTerminated>"
				}
				n.monitored(c, "1000")
				cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: 1, Reason: "by hand"}}})
				c.expect(want)
				c.closed()
			})
		})
	}
}

// A session outlives its connection, but not for ever.
func TestConnectionEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{SessionLife: time.Minute, Heartbeat: time.Hour})
		c := n.client(4)
		n.monitored(c, "1000")
		time.Sleep(5 * time.Minute)
		s, ok := cl.View().Session(1)
		if !ok || s.DueMs-time.Now().UnixMilli() < 50_000 {
			t.Fatalf("session %v", s)
		}
		c.close()
		synctest.Wait()
		if s, _ := cl.View().Session(1); s.GetAttachment() != 0 {
			t.Errorf("still attached: %v", s)
		}
	})
}
