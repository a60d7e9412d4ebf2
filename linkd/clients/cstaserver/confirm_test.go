package cstaserver

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/csta"
)

// probing is a listener that probes, and whose heartbeat does not come into a test.
var probing = Options{Heartbeat: 5 * time.Minute}

// status waits for a SystemStatus and returns its invoke ID.
func (c *client) status(want string) string {
	c.t.Helper()
	f := c.next()
	if f.xml != declaration+c.full(status(want)) {
		c.t.Fatalf("received %v, want SystemStatus %s", f, want)
	}
	return f.invoke
}

// confirm responds to the next probe.
func (c *client) confirm() {
	c.t.Helper()
	c.send(c.status("normal"), alive)
	synctest.Wait()
}

func (c *client) expectLost() {
	c.t.Helper()
	c.status("messagesLost")
	c.status("normal")
}

func (c *client) expectEvents(want story) {
	c.t.Helper()
	var got story
	for range want {
		got = append(got, tell(c.next()))
	}
	if !equal(got, want) {
		c.t.Fatalf("received\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// stalled is a client that has confirmed one call. Its host has acknowledged the events in unread.
func stalled(cl *cluster, n *node, explicit bool) (c *client, unread story) {
	c = n.client(4)
	if explicit {
		c.session("", "1")
	}
	n.monitored(c, "1000")
	c.expectEvents(cl.calls("1000", "1", 1))
	c.confirm()
	unread = cl.calls("1000", "1", 3)
	time.Sleep(1500 * time.Millisecond)
	return c, unread
}

func TestReplayStartsAtTheConfirmedPositionHoweverTheConnectionEnded(t *testing.T) {
	for name, end := range map[string]func(old, next *node, c *client){
		"client closes":    func(_, _ *node, c *client) { c.close() },
		"client times out": func(_, _ *node, _ *client) {},
		"client is evicted": func(_, _ *node, c *client) {
			time.Sleep(9 * time.Second)
			c.closed()
		},
		"node stops":       func(old, _ *node, _ *client) { old.stop() },
		"node has crashed": func(_, next *node, _ *client) { next.dead.Store(othersEnded) },
		"node refuses":     func(_, next *node, _ *client) { next.dead.Store(othersRefuse) },
		"node is excluded": func(_, next *node, _ *client) { next.dead.Store(othersSilent) },
	} {
		for kind, explicit := range map[string]bool{"MonitorStart": false, "session ID": true} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					cl, o := newCluster(t, "1000"), probing
					if name == "client is evicted" {
						o.Heartbeat = 3 * time.Second
					}
					n, m := start(t, cl, o), start(t, cl, probing)
					c, want := stalled(cl, n, explicit)
					end(n, m, c)
					synctest.Wait()
					d := m.client(4)
					if explicit {
						d.session("1", "1")
						synctest.Wait()
					} else {
						d.monitor("0001", "1000")
					}
					d.expectEvents(want)
					d.quiet()
				})
			})
		}
	}
}

func TestNodeThatStopsBeforeTheFirstProbeCausesNoMessagesLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n, m := start(t, cl, probing), start(t, cl, probing)
		n.monitored(n.client(4), "1000")
		want := cl.calls("1000", "1", 1)
		time.Sleep(500 * time.Millisecond)
		n.stop()
		synctest.Wait()
		d := m.client(4)
		d.monitor("0001", "1000")
		d.expectEvents(want)
		d.quiet()
	})
}

func TestProbesFollowEventsOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, probing)
		c := n.client(4)
		n.monitored(c, "1000")
		time.Sleep(time.Minute)
		c.quiet()
		probes := func(respond bool) (count int) {
			for range 50 {
				cl.calls("1000", "1", 1)
				time.Sleep(100 * time.Millisecond)
				for synctest.Wait(); len(c.frames) > 0; {
					if f := c.next(); f.invoke != "9999" {
						if count++; respond {
							c.send(f.invoke, alive)
						}
					}
				}
			}
			return count
		}
		if got := probes(true); got != 5 {
			t.Errorf("%d probes in 5 s of events, want 5", got)
		}
		if got := probes(false); got != 1 {
			t.Errorf("%d probes without a response, want 1", got)
		}
		c.quiet()
	})
}

func TestNoProbesWithoutHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		c.expectEvents(cl.calls("1000", "1", 1))
		time.Sleep(time.Minute)
		c.quiet()
		c.close()
		synctest.Wait()
		missed := cl.calls("1000", "1", 1)
		d := n.client(4)
		d.monitor("0001", "1000")
		d.expectEvents(missed)
		d.expectLost()
		d.quiet()
	})
}

// The response to "disabled" confirms every event, so a planned move has no duplicates.
func TestResponseToAStatusConfirms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n, m := start(t, cl, Options{}), start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		c.expectEvents(cl.calls("1000", "1", 2))
		n.role.set(false, true, true)
		c.send(c.status("disabled"), alive)
		unread := cl.calls("1000", "1", 1)
		synctest.Wait()
		c.close()
		d := m.client(4)
		d.monitor("0001", "1000")
		d.expectEvents(unread)
		d.quiet()
	})
}

func TestMessagesLostIsRepeatedUntilItIsConfirmed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, probing)
		c := n.client(4)
		n.monitored(c, "1000")
		c.expectEvents(cl.calls("1000", "1", 1))
		time.Sleep(3 * time.Second) // it ignores a probe
		for range 2 {
			c.close()
			synctest.Wait()
			c = n.client(4)
			c.monitor("0001", "1000")
			c.status("messagesLost")
		}
		c.confirm()
		c.close()
		synctest.Wait()
		c = n.client(4)
		c.monitor("0001", "1000")
		c.quiet()
	})
}

// The second monitor's messagesLost is held back for a second, during which the node crashes.
func TestMessagesLostThatIsHeldBackSurvivesTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := start(t, cl, Options{}), start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		n.monitored(c, "1001")
		c.expectEvents(cl.calls("1001", "2", 1))
		c.close()
		synctest.Wait()
		c = n.client(4)
		c.monitor("0001", "1000")
		c.expectLost()
		c.monitor("0002", "1001")
		unread := cl.calls("1000", "1", 1)
		time.Sleep(500 * time.Millisecond)
		m.dead.Store(othersEnded)
		d := m.client(4)
		d.monitor("0001", "1001")
		d.expectLost()
		d.monitor("0002", "1000")
		d.expectEvents(unread)
	})
}

func TestMonitorAfterAnExpiredOneReceivesMessagesLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := start(t, cl, probing)
		c := n.client(4)
		n.monitored(c, "1000")
		c.close()
		synctest.Wait()
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: 1}}})
		other := n.clientAt(tserver2, 4)
		other.monitor("0001", "1000")
		other.quiet()
		d := n.client(4)
		n.monitored(d, "1001")
		d.quiet()
		d.monitor("0002", "1000")
		d.expectLost()
	})
}

func TestClientsOwnLossIsOneAlarmAndNoGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := start(t, cl, probing)
		c := n.client(4)
		n.monitored(c, "1000")
		n.monitored(c, "1001")
		c.close()
		synctest.Wait()
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: 1}}})
		d := n.client(4)
		for _, device := range []string{"1000", "1001"} {
			d.send("0002", "<MonitorStart><monitorObject><deviceObject>"+device+"</deviceObject></monitorObject></MonitorStart>")
			time.Sleep(2 * time.Second)
		}
		var got []string
		for a := range cl.View().Alarms() {
			got = append(got, a.Name)
		}
		if gaps := cl.View().Gaps(testSwitch); len(got) != 1 || got[0] != "client_lost_events" || len(gaps) > 0 {
			t.Errorf("alarms %q, gaps %v", got, gaps)
		}
	})
}

func TestSessionThatItsClientStoppedLeavesNoLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, probing)
		c := n.client(4)
		c.session("", "1")
		n.monitored(c, "1000")
		c.send("0002", "<StopApplicationSession><sessionID>1</sessionID></StopApplicationSession>")
		c.closed()
		d := n.client(4)
		d.session("", "2")
		d.monitor("0002", "1000")
		d.quiet()
	})
}

func TestSnapshotResumeByID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{Resume: clients.Snapshot})
		c := n.client(4)
		c.session("", "1")
		n.monitored(c, "1000")
		c.close()
		synctest.Wait()
		cl.calls("1000", "1", 1)
		d := n.client(4)
		d.session("1", "1")
		d.expectLost()
		d.quiet()
	})
}

// A connection between the two restarted only one monitor. The other one has missed more.
func TestResumeByIDReplaysEachMonitorFromItsOwnPosition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := start(t, cl, probing)
		c := n.client(4)
		c.session("", "1")
		n.monitored(c, "1000")
		n.monitored(c, "1001")
		c.close()
		synctest.Wait()
		missed := cl.calls("1001", "2", 1)
		c = n.client(4)
		c.session("", "2")
		c.monitor("0002", "1000")
		c.expectEvents(cl.calls("1000", "1", 1))
		c.confirm()
		c.close()
		synctest.Wait()
		d := n.client(4)
		d.session("2", "2")
		d.expectEvents(missed)
		d.quiet()
	})
}

// Two clients of one name leave a minute apart. The first to return may be either.
func TestClientThatMayHaveAnOlderSessionReceivesMessagesLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, probing)
		first, second := n.client(4), n.client(4)
		n.monitored(first, "1000")
		second.send("0001", start1000)
		first.confirm()
		second.started("0001")
		first.close()
		synctest.Wait()
		second.expectEvents(cl.calls("1000", "2", 1))
		second.confirm()
		time.Sleep(time.Minute)
		second.close()
		synctest.Wait()
		d := n.client(4)
		d.monitor("0001", "1000")
		d.expectLost()
	})
}

func TestBERClientConfirms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl, o := newCluster(t, "1000"), probing
		cl.Watch("1000")
		o.Encoding = "ber"
		n := start(t, cl, o)
		probe := &csta.SystemStatus{SystemStatus: csta.StatusNormal}
		expectCall := func(c *berClient, want string) {
			t.Helper()
			if m, _ := c.next(); m.Name() != "DeliveredEvent" || m.(*csta.DeliveredEvent).Connection.CallID != want {
				t.Fatalf("received %+v, want call %s", m, want)
			}
			c.next()
		}
		c := n.berClient(t, tserver1)
		c.associate("", "")
		c.monitor("1000")
		cl.calls("1000", "1", 1)
		expectCall(c, "1")
		c.expect(probe)
		c.send(firstInvoke+1, &csta.SystemStatusResponse{})
		cl.calls("1000", "1", 1)
		expectCall(c, "2")
		_ = c.nc.Close()
		synctest.Wait()
		d := n.berClient(t, tserver1)
		d.associate("", "")
		d.monitor("1000")
		expectCall(d, "2")
		d.expect(probe)
	})
}

func TestEventsAloneCommitNoPositionOfAClientThatConfirms(t *testing.T) {
	for name, test := range map[string]struct {
		responds bool
		calls    int
		commits  bool
	}{
		"confirms":        {true, 1, false},
		"burst":           {true, clients.ProgressBurst, true},
		"no response yet": {false, 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000")
				n := start(t, cl, probing)
				c := n.client(4)
				n.monitored(c, "1000")
				if test.responds {
					c.expectEvents(cl.calls("1000", "1", 1))
					c.confirm()
				}
				time.Sleep(time.Second)
				before := cl.View().Feed().Last()
				c.expectEvents(cl.calls("1000", "1", test.calls))
				time.Sleep(3 * time.Second)
				s, _ := cl.View().Session(1)
				if got := before.Before(fsm.PositionOf(s.Delivered)); got != test.commits {
					t.Errorf("position committed before the confirmation: %t, want %t", got, test.commits)
				}
				c.confirm()
				time.Sleep(2 * clients.ProgressEvery)
				s, _ = cl.View().Session(1)
				if end := cl.View().Feed().Last(); fsm.PositionOf(s.Delivered) != end || fsm.PositionOf(s.Confirmed) != end {
					t.Errorf("after the confirmation: delivered %v and confirmed %v, want %v", s.Delivered, s.Confirmed, end)
				}
			})
		})
	}
}

func TestEventsCommitThePositionOfAClientWithAPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, probing)
		c := n.client(4)
		n.monitored(c, "1000")
		c.expectEvents(cl.calls("1000", "1", 1))
		c.confirm()
		own, _ := cl.View().Session(1)
		peer := &fsmpb.OpenSession{Switch: own.Switch, Identity: own.Identity, Name: own.Name, Explicit: true, LifeMs: 60_000}
		if _, err := cl.Propose(t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: peer}}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		c.expectEvents(cl.calls("1000", "1", 1))
		time.Sleep(2 * clients.ProgressEvery)
		own, _ = cl.View().Session(1)
		if end := cl.View().Feed().Last(); fsm.PositionOf(own.Delivered) != end {
			t.Errorf("delivered %v before the confirmation, want %v", own.Delivered, end)
		}
	})
}
