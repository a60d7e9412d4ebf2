package cstaserver

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

const aCall = "<MakeCall><callingDevice>1000</callingDevice><calledDirectoryNumber>2002</calledDirectoryNumber></MakeCall>"

// The leader is lost with a T-Server's MakeCall that isn't in the log yet. The T-Server leaves, comes back once there
// is a leader, and asks again.
func TestDialledOnceWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		time.Sleep(time.Second)
		cl.Mute(true)
		c.send("0001", aCall)
		time.Sleep(100 * time.Millisecond)
		c.close()
		time.Sleep(2 * time.Second)
		cl.Mute(false)
		time.Sleep(time.Second)
		d := n.client(4)
		n.monitored(d, "1000")
		d.send("0002", aCall)
		synctest.Sleep(time.Second)
		if got := len(slices.Collect(cl.View().Intents())); got != 1 {
			t.Errorf("the switch is asked for %d calls", got)
		}
		d.quiet()
	})
}

// A client with a session of its own asks, closes, and resumes 2 ms later.
func TestToldOnceThoughItResumesAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, probing)
		c := n.client(4)
		c.session("", "1")
		n.monitored(c, "1000")
		time.Sleep(time.Second)
		cl.Lag(20 * time.Millisecond)
		cl.calls("1000", "1", 1)
		c.hear()
		c.confirm()
		c.send("0001", aCall)
		c.close()
		time.Sleep(2 * time.Millisecond)
		d := n.client(4)
		d.session("1", "1")
		time.Sleep(time.Second)
		if got := d.hear(); len(got) > 0 {
			t.Errorf("told again: %v", got)
		}
	})
}
