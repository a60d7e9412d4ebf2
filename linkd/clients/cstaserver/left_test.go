package cstaserver

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A connection that ends while its session is on its way through the log leaves nobody waiting
// for it.
func TestClientLeavesWhileItsSessionIsOpened(t *testing.T) {
	for name, first := range map[string]string{
		"by its first request": "<MonitorStart><monitorObject><deviceObject>1000</deviceObject></monitorObject></MonitorStart>",
		"by name":              fmt.Sprintf(startTS, ""),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000")
				n := start(t, cl, Options{})
				cl.Lag(100 * time.Millisecond)
				for range 3 {
					c := n.client(4)
					c.send("0001", first)
					time.Sleep(50 * time.Millisecond)
					c.close()
					time.Sleep(time.Second)
				}
				for s := range cl.View().Sessions() {
					if s.Attachment != 0 || s.Explicit {
						t.Errorf("a second later there is session %d, attachment %d", s.Id, s.Attachment)
					}
				}
			})
		})
	}
}

// What another client's return has brought to mind of the feed doesn't stand in for records that
// are gone by now.
func TestResumeBelowTheFloor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{FeedRecords: 4096}}}})
		n := start(t, cl, Options{})
		another := func(c *client, resume string) {
			c.send("0001", strings.Replace(fmt.Sprintf(startTS, resume), ">ts<", ">other<", 1))
			time.Sleep(time.Second)
		}
		a, b := n.client(4), n.clientAt(tserver2, 4)
		a.session("", "1")
		n.monitored(a, "1000")
		another(b, "")
		b.hear()
		n.monitored(b, "1001")
		time.Sleep(time.Second)
		a.close()
		b.close()
		time.Sleep(time.Second)
		missed := cl.calls("1001", "2", 5)
		cl.calls("1000", "1", 1200)
		a = n.client(4)
		a.session("1", "1")
		go func() {
			for range a.frames {
			}
		}()
		time.Sleep(10 * time.Second)
		for range 10 {
			cl.calls("1000", "1", 50)
		}
		b = n.clientAt(tserver2, 4)
		another(b, "2")
		if told := b.hear(); n.counted("events_lost_total", "") == 0 {
			t.Errorf("%d of %d events were told, and nothing of lost ones", len(told), len(missed))
		}
	})
}

func TestSessionIsDetachedOnceItsEndCanBeCommitted(t *testing.T) {
	for name, use := range map[string]func(*cluster, *node, *client){
		"quorum loss": func(cl *cluster, n *node, c *client) {
			n.monitored(c, "1000")
			cl.Mute(true)
		},
		"late claim": func(cl *cluster, _ *node, c *client) {
			cl.Lag(20 * time.Second)
			c.send("0001", "<MonitorStart><monitorObject><deviceObject>1000</deviceObject></monitorObject></MonitorStart>")
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t, "1000")
			n := start(t, cl, Options{})
			c := n.client(4)
			use(cl, n, c)
			time.Sleep(time.Second)
			c.close()
			cl.Lag(0)
			time.Sleep(time.Minute)
			cl.Mute(false)
			time.Sleep(15 * time.Second)
			for s := range cl.View().Sessions() {
				if s.Attachment != 0 {
					t.Errorf("%s: session %d is still attached", name, s.Id)
				}
			}
		})
	}
}

// Otherwise a client that returns with the quorum would wait for its own closed connection.
func TestSessionIsDetachedAsSoonAsAQuorumReturns(t *testing.T) {
	for outage := 12 * time.Second; outage < 22*time.Second; outage += 3 * time.Second {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t, "1000")
			isAttached := func() bool {
				s, _ := cl.View().Session(1)
				return s.GetAttachment() != 0
			}
			n := start(t, cl, Options{})
			c := n.client(4)
			n.monitored(c, "1000")
			time.Sleep(time.Second)
			cl.Mute(true)
			c.close()
			time.Sleep(outage)
			if !isAttached() {
				t.Fatal("the session is not attached during the outage")
			}
			cl.Mute(false)
			time.Sleep(500 * time.Millisecond)
			if isAttached() {
				t.Errorf("after an outage of %v, the session is still attached", outage)
			}
		})
	}
}
