package drill

import (
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/ged188"
)

// A killed node resets its Cisco connections, so that clients fail over at once. A connection that is
// closed on request ends with FIN. An application with per-party connection IDs misses nothing.
func TestKilledNodeResetsApplications(t *testing.T) {
	s := newStage(t, SceneOptions{Rate: times(50.0, 10), Agents: times(200, 30), Seed: 43, Serve: "any", Applications: []uint32{13, 20, 24}, PerParty: true})
	open := func(p *Process, name string) net.Conn {
		t.Helper()
		conn, err := net.Dial("tcp", p.Cisco)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		request, err := ged188.Append(nil, 14, ged188.TypeOpenReq,
			&ged188.OpenReq{VersionNumber: 14, IdleTimeout: ged188.None, ServiceRequested: ged188.ServiceClientControl}, ged188.Text(ged188.TagClientID, name))
		if err == nil {
			_, err = conn.Write(request)
		}
		if err == nil {
			_, err = io.ReadFull(conn, make([]byte, ged188.HeaderLen))
		}
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	var dead *Process
	s.breakLeader("kill", func(p *Process) {
		closing, staying := open(p, "closing"), open(p, "staying")
		request, _ := ged188.Append(nil, 14, ged188.TypeCloseReq, &ged188.FailureConf{})
		_, _ = closing.Write(request)
		if _, err := io.ReadAll(closing); err != nil {
			t.Errorf("an orderly close ended with %v", err)
		}
		p.Kill()
		dead = p
		if _, err := io.ReadAll(staying); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("the connection to the killed node ended with %v, not a reset", err)
		}
	}, 20)
	s.restart(dead)
	for i := range times(20, 2) {
		s.breakLeader(fmt.Sprint("kill ", i+2), func(p *Process) {
			p.Kill()
			dead = p
		}, 20)
		s.restart(dead)
	}
}
