package cstaserver

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/clients/activity"
)

func TestRefusedMonitorEndsTheConnectionUnlessRetried(t *testing.T) {
	for _, retries := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t, "1000")
			n := start(t, cl, Options{})
			n.role.set(false, false, true)
			cl.Mute(true)
			c := n.client(4)
			c.send("0001", "<MonitorStart><monitorObject><deviceObject>1000</deviceObject></monitorObject></MonitorStart>")
			c.expect("0001 <CSTAErrorCode><systemResourceAvailibility>networkOutOfService</systemResourceAvailibility></CSTAErrorCode>")
			cl.Mute(false)
			n.role.set(true, true, true)
			c.expect("9000 " + statusNormal)
			if !retries {
				c.expect("9001 " + strings.Replace(statusNormal, "normal", "disabled", 1))
				return
			}
			n.monitored(c, "1000")
			time.Sleep(5 * time.Second)
			c.quiet()
		})
	}
}

func TestClientIsUnmonitoredUntilOneMonitorStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t, newCluster(t, "1000"), Options{})
		c := n.client(4)
		expect := func(want activity.Presence) {
			t.Helper()
			synctest.Wait()
			if uses := n.activity.Uses(); len(uses) != 1 || uses[0].Presence != want {
				t.Errorf("got %+v, want %s", uses, want)
			}
		}
		refused := func() {
			c.send("0043", "<MonitorStart><monitorObject><deviceObject>"+strings.Repeat("7", 300)+"</deviceObject></monitorObject></MonitorStart>")
			c.next()
		}
		refused()
		expect(activity.Unmonitored)
		n.monitored(c, "1000")
		refused()
		expect(activity.Connected)
	})
}
