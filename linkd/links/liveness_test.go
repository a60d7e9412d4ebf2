package links

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
)

// deadPath is a connection whose status requests get no response.
type deadPath struct {
	driver.Conn
	standbyproof.Continuity
}

func (deadPath) AskStatus(func())            {}
func (deadPath) Traits() standbyproof.Traits { return standbyproof.Traits{Probed: true} }

func TestLinkIsDoubtedWhileALostProbeIsOutstanding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sink := &factSink{began: time.Now()}
		l := &link{conn: deadPath{}, vitals: &vitals{proof: deadPath{}, sink: sink}}
		l.config.Store(new(config))
		l.probe()
		time.Sleep(lag)
		sink.lastEvent.Store(int64(lag))
		if l.doubted() {
			t.Error("the link is doubted although an event has followed the probe")
		}
		time.Sleep(lag)
		if l.probe(); !l.doubted() {
			t.Error("the link cannot be doubted again until its first probe has timed out")
		}
	})
}
