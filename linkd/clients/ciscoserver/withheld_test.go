package ciscoserver

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

// shown returns the messages up to the next heartbeat, and whether one of them has a number.
func (a *application) shown(number string) (lines []string, has bool) {
	a.t.Helper()
	synctest.Wait()
	a.send(ged188.TypeHeartbeatReq, &ged188.Invoke{InvokeID: 77})
	for m := a.next(); m.Type != ged188.TypeHeartbeatConf; m = a.next() {
		lines = append(lines, line(m))
		has = has || slices.ContainsFunc(m.Fields, func(f ged188.Field) bool { return bytes.Contains(f.Data, []byte(number)) })
	}
	return lines, has
}

// The monitored device 1000 calls the desktop's 1001. Its own copy of each event comes first.
func TestDesktopSeesAMonitoredCallerUnlessItIsWithheld(t *testing.T) {
	for name, calling := range map[string]*fsmpb.Party{"withheld": {Kind: fsmpb.Party_RESTRICTED}, "presented": party("1000")} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000", "1001")
				n := follower(t, cl, clients.Options{})
				board, desk := n.dial(20), n.dial(20)
				board.openReq(ged188.ServiceAllEvents, nil)
				board.next()
				desk.open(control)
				event := func(typ fsmpb.EventType, via, device string, calling *fsmpb.Party) {
					cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
						Type: typ, Via: via, Subject: &fsmpb.SwitchConn{Call: "x", Device: device}, Device: party(device), Calling: calling, Called: party("1001"),
					}}})
				}
				check := func(when string, a *application, want ...string) {
					t.Helper()
					if got, has := a.shown("1000"); has != (name == "presented") || name == "withheld" && !slices.Equal(got, want) {
						t.Errorf("%s: number shown: %v in %q, want %q", when, has, got, want)
					}
				}
				event(fsmpb.EventType_ORIGINATED, "1000", "1000", party("1000"))
				event(fsmpb.EventType_DELIVERED, "1000", "1001", party("1000"))
				time.Sleep(20 * time.Millisecond)
				event(fsmpb.EventType_DELIVERED, "1001", "1001", calling)
				check("ringing", desk, "BEGIN_CALL 1 1001", "DELIVERED 1 1001")
				time.Sleep(time.Second)
				desk.close()
				synctest.Wait() // an open that overtakes the close would be sent messagesLost
				late := n.dial(20)
				late.open(control)
				check("opened while it rings", late, "BEGIN_CALL 1 1001", "DELIVERED 1 1001 snapshot")
				late.send(ged188.TypeSnapshotCallReq, &ged188.Connection{InvokeID: 5, PeripheralID: ged188.None, ConnectionCallID: 1}, connection("1001"))
				check("snapshot", late, "SNAPSHOT_CALL_CONF 5")
				event(fsmpb.EventType_CONNECTION_CLEARED, "1000", "1000", nil)
				check("the caller hangs up", late, "CONNECTION_CLEARED 1 1001")
			})
		})
	}
}

func TestSessionOpenedDuringADeferralReceivesDeliveredOnce(t *testing.T) {
	for services, want := range map[uint32][]string{
		control:                 {"BEGIN_CALL 1 1001", "DELIVERED 1 1001"},
		ged188.ServiceAllEvents: {"BEGIN_CALL 1 call1", "ORIGINATED 1 call1 snapshot", "DELIVERED 1 call1"},
	} {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t, "1000", "1001")
			n := follower(t, cl, clients.Options{})
			board, a := n.dial(20), n.dial(20)
			board.openReq(ged188.ServiceAllEvents, nil, ged188.Text(ged188.TagClientSignature, "board"))
			board.next()
			event := func(typ fsmpb.EventType, via, device string) {
				cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
					Type: typ, Via: via, Subject: &fsmpb.SwitchConn{Call: "x", Device: device}, Device: party(device), Calling: party("1000"), Called: party("1001"),
				}}})
			}
			event(fsmpb.EventType_ORIGINATED, "1000", "1000")
			event(fsmpb.EventType_DELIVERED, "1000", "1001")
			a.open(services)
			synctest.Wait()
			event(fsmpb.EventType_DELIVERED, "1001", "1001")
			got, _ := a.shown("")
			if got = slices.DeleteFunc(got, func(l string) bool { return strings.HasPrefix(l, "SYSTEM") }); !slices.Equal(got, want) {
				t.Errorf("received %q, want %q", got, want)
			}
		})
	}
}
