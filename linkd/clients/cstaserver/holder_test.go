package cstaserver

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/cluster/crash"
)

// What a test's node knows of the process that has a client's earlier connection.
const (
	othersAlive = iota
	othersRefuse
	othersEnded
	othersSilent // the majority goes on without it
)

func (n *node) Ended(string) bool { return n.dead.Load() == othersEnded }

func (n *node) Vital(context.Context, string) crash.Vital {
	if n.dead.Load() == othersAlive {
		return crash.Alive
	} else if n.dead.Load() == othersSilent {
		return crash.Silent
	}
	return crash.Ended
}

const (
	start1000 = "<MonitorStart><monitorObject><deviceObject>1000</deviceObject></monitorObject><monitorType>device</monitorType></MonitorStart>"
	alive     = "<SystemStatusResponse/>"
)

// Two T-Servers on one host keep their sessions, on one node and on two, and whoever of
// them comes.
func TestTwinsOnOneHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n, m := start(t, cl, Options{}), start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		all := []*client{c}
		for i, at := range []*node{n, m} {
			d := at.client(4)
			d.send("0001", start1000)
			for _, c := range all {
				f := c.next()
				if f.String() != f.invoke+" "+declaration+c.full(statusNormal) {
					t.Fatalf("a holder was sent %v, want a heartbeat", f)
				}
				c.send(f.invoke, alive)
			}
			if got := d.started("0001"); got != decimal(uint64(i+2)) {
				t.Errorf("cross reference ID %s", got)
			}
			all = append(all, d)
		}
		for i, c := range all {
			if got, want := c.hear(), story(nil); !equal(got, want) {
				t.Errorf("%d was told %v", i, got)
			}
		}
		cl.calls("1000", "1", 1)
		for i, c := range all {
			if got := c.hear(); len(got) != 2 {
				t.Errorf("%d heard %v", i, got)
			}
		}
	})
}

// Two that come at once, and whose requests go into the log together, take nothing from each
// other: the first one attaches in the entry that asks it for a sign of life.
func TestTwinsInOneEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{})
		cl.Mute(true)
		both := []*client{n.client(4), n.client(4)}
		for _, c := range both {
			c.send("0001", start1000)
		}
		time.Sleep(time.Second)
		cl.Mute(false)
		began := time.Now()
		var started sync.WaitGroup
		for _, c := range both {
			started.Go(func() {
				for f := c.next(); f.invoke != "0001"; f = c.next() {
					c.send(f.invoke, alive)
				}
			})
		}
		time.Sleep(100 * time.Millisecond)
		cl.Watch("1000")
		started.Wait()
		if took := time.Since(began); took > time.Second {
			t.Errorf("both are there after %v", took)
		}
		for _, c := range both {
			c.close()
		}
	})
}

// Whoever doesn't answer within the second has lost the session: a half-open connection
// does, and so does one whose node has ended, without waiting.
func TestHolderWithoutASignOfLife(t *testing.T) {
	for others, want := range map[int32]time.Duration{othersAlive: 3 * time.Second, othersRefuse: 100 * time.Millisecond, othersEnded: 0, othersSilent: 0} {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t, "1000")
			n, m := start(t, cl, Options{}), start(t, cl, Options{})
			m.dead.Store(others)
			c := n.client(4)
			n.monitored(c, "1000")
			time.Sleep(1500 * time.Millisecond) // between two heartbeats, which commit positions
			gap := cl.calls("1000", "1", 1)
			c.hear()
			begun := time.Now()
			d := m.client(4)
			if got := d.monitor("0001", "1000"); got != "1" {
				t.Errorf("cross reference ID %s", got)
			}
			if took := time.Since(begun); took != want {
				t.Errorf("got the session after %v, want %v", took, want)
			}
			if want == 0 { // the delivered position was not committed yet, so the replay is complete
				d.expectEvents(gap)
			} else {
				d.expectLost() // the client had confirmed nothing
			}
			d.quiet()
			c.closed()
		})
	}
}

// A T-Server that was told to leave a node finds its session free on the next one, whether
// it closed the old connection or not.
func TestSessionOfAClientThatWasToldToLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n, m := start(t, cl, Options{}), start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		n.role.set(false, true, true)
		c.expect("9000 " + status("disabled"))
		d := m.client(4)
		go func() {
			c.closed()
			c.close()
		}()
		begun := time.Now()
		if got := d.monitor("0001", "1000"); got != "1" {
			t.Errorf("cross reference ID %s", got)
		}
		if took := time.Since(begun); took != 0 {
			t.Errorf("got the session after %v", took)
		}
	})
}

// An association that was open all along takes up what another one of its client left.
func TestSpareAssociation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n, m := start(t, cl, Options{}), start(t, cl, Options{})
		c, spare := n.client(4), m.client(4)
		c.session("", "1")
		spare.session("", "2")
		n.monitored(c, "1000")
		time.Sleep(time.Second)
		c.close()
		time.Sleep(time.Second)
		gap := cl.calls("1000", "1", 2)
		if got := spare.monitor("0002", "1000"); got != "1" {
			t.Errorf("cross reference ID %s", got)
		}
		if got := spare.hear(); !equal(got, gap) {
			t.Errorf("heard %v, want %v", got, gap)
		}
		unused := n.client(4)
		unused.session("", "3")
		unused.close()
		synctest.Wait()
		if _, ok := cl.View().Session(3); ok {
			t.Error("the session of an association that was never used lives on")
		}
	})
}

// A T-Server that still reads what it missed gets the question behind all that. That it
// reads is answer enough.
func TestHolderThatIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n, m := start(t, cl, Options{}), start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		c.close()
		synctest.Wait()
		cl.calls("1000", "1", 2000)
		slow := n.dial(tserver1)
		_, _ = slow.Write(frameOf("0001", c.full(start1000)))
		done := make(chan struct{})
		go func() {
			defer close(done)
			for some := make([]byte, 4096); ; time.Sleep(10 * time.Millisecond) {
				if _, err := slow.Read(some); err != nil {
					return
				}
			}
		}()
		time.Sleep(500 * time.Millisecond)
		d := m.client(4)
		got := d.monitor("0001", "1000")
		_ = slow.Close()
		if got != "2" {
			t.Errorf("cross reference ID %s: the first client was there and lost its session", got)
			d.closed()
		}
		<-done
	})
}
