package ciscoserver

import (
	"crypto/tls"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
	"github.com/holdline/holdline/transport/ged188"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// Only an orderly close shows that a client has read its events.
func TestLossIsReportedUnlessTheClientClosedInOrder(t *testing.T) {
	for name, test := range map[string]struct {
		leave func(*cluster, *application)
		lost  bool
	}{
		"closed":    {func(_ *cluster, a *application) { a.close() }, false},
		"abandoned": {func(*cluster, *application) {}, true},
		"expired": {func(cl *cluster, a *application) {
			a.close()
			cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: 1}}})
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000", "1001")
				n := follower(t, cl, clients.Options{})
				a := n.dial(20)
				a.open(control)
				cl.ring("a")
				time.Sleep(time.Second)
				test.leave(cl, a)
				synctest.Wait()
				b := n.dial(20)
				b.open(control)
				if got := b.hear(); slices.Contains(got, "SYSTEM 5 0 events were lost: take snapshots") != test.lost {
					t.Errorf("received %q", got)
				}
			})
		})
	}
}

// A client ends its TLS stream in the same way whether or not it has read its events.
func TestEndOfATLSStreamConfirmsNoEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cert, key := fixture.Certificate(t, "n1")
		roots, err := tlsfiles.Authorities(cert)
		if err != nil {
			t.Fatal(err)
		}
		cl := newCluster(t, "1000", "1001")
		n := follower(t, cl, clients.Options{TLS: &clients.TLS{Cert: cert, Key: key}})
		open := func() *application {
			a := n.applicationOn(tls.Client(n.ln.Dial("192.0.2.1"), &tls.Config{RootCAs: roots, ServerName: "n1"}), 20)
			a.open(control)
			return a
		}
		a := open()
		cl.ring("a")
		time.Sleep(time.Second)
		a.close()
		synctest.Wait()
		if got := open().hear(); !slices.Contains(got, "SYSTEM 5 0 events were lost: take snapshots") {
			t.Errorf("the returning client received %q, want a report of lost events", got)
		}
	})
}

func TestResumedDesktopLearnsThatItsCallWasMerged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		a := n.dial(24)
		a.openReq(ged188.ServiceClientEvents, nil, instrumentOf("1002"))
		a.next()
		cl.ring("a")
		cl.talk("a")
		cl.consult()
		time.Sleep(time.Second)
		n.stop()
		a.ended()
		cl.join(fsmpb.EventType_TRANSFERRED, "a", "1000")
		b := m.dial(24)
		b.openReq(ged188.ServiceClientEvents, nil, instrumentOf("1002"))
		b.next()
		b.expect("BEGIN_CALL 2 1002", "BEGIN_CALL 1 1002", "TRANSFERRED 1 1002 and 2 1002: 1 1000, 1 1002",
			"ORIGINATED 1 1002 snapshot", "ESTABLISHED 1 1002 snapshot", "END_CALL 2 1002")
	})
}

func TestGapIsReportedBeforeTheNodeStopsServing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := follower(t, cl, clients.Options{})
		a := n.dial(24)
		a.open(ged188.ServiceClientEvents)
		cl.Claim()
		cl.Watch("1001")
		cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "1001", CallsKnown: true, Began: 1 << 30}}})
		a.expect() // the switch is not ready yet
		n.set(false, false)
		if got, want := a.ended(), []string{"SYSTEM 5 0 events were lost: take snapshots", "FAILURE 15"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
