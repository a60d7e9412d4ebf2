package cstaserver

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// says has the switch tell its status.
func (cl *cluster) says(status string) {
	cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: status}}})
}

// An overload is told while it lasts, to clients that come during it too, once they
// were told that the switch works, and only the switch ends it: by overloadRelieved, by normal, or by both.
func TestOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t)
		n := start(t, cl, Options{Heartbeat: 30 * time.Second, Misses: 2, StatusFirst: true})
		c := n.client(4)
		c.expect("0000 " + statusNormal)
		c.send("0000", "<SystemStatusResponse/>")
		cl.says("overloadImminent")
		c.expect("9000 " + status("overloadImminent"))
		cl.says("overloadReached")
		c.expect("9001 " + status("overloadReached"))
		c.quiet()
		late := n.client(4)
		late.expect("0000 " + statusNormal)
		late.send("0000", "<SystemStatusResponse/>")
		late.expect("9000 " + status("overloadReached"))
		c.send("0001", "<RequestSystemStatus/>")
		c.expect("0001 <RequestSystemStatusResponse><systemStatus>overloadReached</systemStatus></RequestSystemStatusResponse>")
		cl.says("messagesLost") // a moment, and nothing is wrong with any device
		c.quiet()
		time.Sleep(30 * time.Second)
		c.expect("9002 " + status("overloadReached")) // a heartbeat
		c.send("9002", "<SystemStatusResponse/>")
		late.expect("9001 " + status("overloadReached"))
		late.send("9001", "<SystemStatusResponse/>")

		cl.says("overloadRelieved")
		for _, c := range []*client{c, late} {
			c.quiet1(status("overloadRelieved"))
			c.send("0001", "<RequestSystemStatus/>")
			c.expect("0001 <RequestSystemStatusResponse><systemStatus>normal</systemStatus></RequestSystemStatusResponse>")
		}
		cl.says("normal")
		c.quiet1(statusNormal)
		cl.says("overloadReached")
		c.quiet1(status("overloadReached"))
		cl.says("normal")
		c.quiet1(statusNormal)
	})
}

// quiet1 expects one request of the server's, and then silence.
func (c *client) quiet1(want string) {
	c.t.Helper()
	if f := c.next(); f.String() != f.invoke+" "+declaration+c.full(want) {
		c.t.Errorf("got %v, want %s", f, want)
	}
	c.quiet()
}

// A takeover behind a client passes as unseen while the switch is overloaded as
// when all is normal, and the overload stays.
func TestOverloadOutlivesATakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t)
		n := start(t, cl, Options{})
		c := n.client(4)
		c.send("0001", "<RequestSystemStatus/>")
		c.expect("0001 <RequestSystemStatusResponse><systemStatus>normal</systemStatus></RequestSystemStatusResponse>")
		cl.says("overloadReached")
		c.quiet1(status("overloadReached"))
		cl.Claim()
		cl.says("overloadReached")
		synctest.Wait()
		cl.Ready()
		c.quiet()
		cl.Claim()
		c.quiet1(status("initializing"))
		cl.says("overloadReached")
		cl.Ready()
		c.quiet1(status("overloadReached"))
		// It is relieved while nobody leads.
		cl.Claim()
		cl.says("normal")
		synctest.Wait()
		cl.Ready()
		c.quiet1(statusNormal)
	})
}

// A follower that serves nobody tells nothing of it.
func TestOverloadBehindAFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t)
		n := start(t, cl, Options{})
		n.role.set(false, true, true)
		c := n.client(4)
		c.send("0001", "<RequestSystemStatus/>")
		c.expect("0001 <RequestSystemStatusResponse><systemStatus>disabled</systemStatus></RequestSystemStatusResponse>")
		for _, s := range []string{"overloadReached", "overloadRelieved", "normal"} {
			cl.says(s)
		}
		c.quiet()
	})
}

// When the log is behind, clients hear it and are refused what can wait: reads first,
// then those that are not attached yet, then requests.
func TestPressure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		cl.Watch("1000")
		n := start(t, cl, Options{StatusFirst: true})
		c := n.client(4)
		c.expect("0000 " + statusNormal)
		c.send("0000", "<SystemStatusResponse/>")
		c.monitor("0001", "1000")
		late := n.client(4)
		late.expect("0000 " + statusNormal)
		late.send("0000", "<SystemStatusResponse/>")
		const (
			busy     = "<CSTAErrorCode><systemResourceAvailibility>resourceBusy</systemResourceAvailibility></CSTAErrorCode>"
			snapshot = "<SnapshotDevice><snapshotObject>1000</snapshotObject></SnapshotDevice>"
			hold     = "<HoldCall><callToBeHeld><callID>1</callID><deviceID>1000</deviceID></callToBeHeld></HoldCall>"
		)
		waits := func(d time.Duration) {
			n.waited.Store(int64(d))
			time.Sleep(d + 100*time.Millisecond) // it is under way for so long
		}
		waits(300 * time.Millisecond)
		c.quiet1(status("overloadImminent"))
		late.quiet1(status("overloadImminent"))
		waits(1200 * time.Millisecond)
		c.quiet1(status("overloadReached"))
		late.quiet1(status("overloadReached"))
		c.send("0002", snapshot)
		c.expect("0002 " + busy)
		c.send("0003", hold)
		if f := c.next(); f.String() == "0003 "+declaration+c.full(busy) {
			t.Error("a request was refused before its turn")
		}
		waits(2500 * time.Millisecond)
		late.send("0001", hold)
		late.expect("0001 " + busy)
		waits(5 * time.Second)
		c.send("0004", hold)
		c.expect("0004 " + busy)
		c.monitor("0006", "1000") // monitors wait instead
		if s := n.counted("shed_total", ""); s != 3 {
			t.Errorf("%d counted", s)
		}
		n.waited.Store(0)
		time.Sleep(2 * time.Second)
		c.quiet1(statusNormal)
		c.send("0005", snapshot)
		c.expect("0005 <SnapshotDeviceResponse><crossRefIDorSnapshotData><snapshotData></snapshotData></crossRefIDorSnapshotData></SnapshotDeviceResponse>")
	})
}

// A node that is busy again and again is no reason for a T-Server to stay away: each
// way to associate begins with normal, and waits where a client would be refused.
func TestAssociationUnderPressure(t *testing.T) {
	const (
		register = "<SystemRegister/>"
		asks     = "<RequestSystemStatus/>"
		begins   = "<StartApplicationSession><applicationInfo><applicationID>ts</applicationID></applicationInfo><requestedSessionDuration>600</requestedSessionDuration></StartApplicationSession>"
	)
	synctest.Test(t, func(t *testing.T) {
		n := start(t, newCluster(t), Options{})
		told := func(c *client) (all []string) {
			for f := range c.frames {
				_, rest, ok := strings.Cut(f.xml, "<systemStatus>")
				s, _, _ := strings.Cut(rest, "</")
				if ok {
					all = append(all, s)
				}
				if ok && s != "normal" {
					break
				}
			}
			return all
		}
		for _, c := range []struct {
			waited time.Duration
			want   string
		}{{400 * time.Millisecond, "[normal overloadImminent]"}, {1500 * time.Millisecond, "[normal overloadReached]"}, {3 * time.Second, "[overloadReached]"}} {
			n.waited.Store(int64(c.waited))
			time.Sleep(c.waited + 100*time.Millisecond)
			for _, first := range []string{register, asks, begins} {
				d := n.client(4)
				begun := time.Now()
				d.send("0001", first)
				if got := fmt.Sprint(told(d)); got != c.want {
					t.Errorf("%v behind, %.20s was told %s, want %s", c.waited, first, got, c.want)
				}
				if waited := time.Since(begun); (waited > 0) != (c.waited > 2*time.Second) {
					t.Errorf("%v behind, %.20s was answered after %v", c.waited, first, waited)
				}
				d.close()
			}
		}
		// It passes within the second.
		d := n.client(4)
		d.send("0001", asks)
		time.Sleep(500 * time.Millisecond)
		n.waited.Store(0)
		d.expect("0001 <RequestSystemStatusResponse><systemStatus>normal</systemStatus></RequestSystemStatusResponse>")
	})
}
