package servers_test

import (
	"net"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/lib/iolock"
	"github.com/holdline/holdline/transport/switchsim"
)

// pausingPort holds what its connections write while paused is locked.
type pausingPort struct {
	net.Listener
	paused iolock.Mutex
}

type pausingConn struct {
	net.Conn
	port *pausingPort
}

func (p *pausingPort) Accept() (net.Conn, error) {
	c, err := p.Listener.Accept()
	return pausingConn{c, p}, err
}

func (c pausingConn) Write(b []byte) (int, error) {
	c.port.paused.Lock()
	conn := c.Conn
	c.port.paused.Unlock()
	return conn.Write(b)
}

func TestSilentServerIsLostInTimeAndReturnsWithoutAGap(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		west := func() *fsmpb.Server {
			sw, _ := p.State().Switch("sw")
			return fsm.ServerNamed(sw, "l2")
		}
		from := p.End()
		before := p.talk(p.west, "1901")
		p.westPort.paused.Lock()
		time.Sleep(8 * time.Second)
		if west().Reachable {
			t.Error("the silent server still counts")
		}
		during := p.talk(p.east, "1902")
		p.on(p.west, switchsim.Move{Action: "inbound", Device: "+19005551903", To: "1903"})
		p.westPort.paused.Unlock()
		time.Sleep(3 * time.Second)
		if s, gaps := west(), p.State().Gaps("sw"); !s.Reachable || s.LostMs != 0 || len(gaps) > 0 {
			t.Errorf("the server is %v, and the gaps are %v", s, gaps)
		}
		if got := p.Told(from)["1903"]; !slices.Contains(got, "delivered") {
			t.Errorf("1903 had the events %v", got)
		}
		p.wantNoGap(before, during)
	})
}
