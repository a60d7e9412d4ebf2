package health_test

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// The better link returns, and refuses every monitor until the active link has closed. A failback would be a
// gap, but an operator can make the change unless the link has failed.
func TestOwnMonitorExplainsAVagueRefusal(t *testing.T) {
	for name, tc := range map[string]struct {
		standby, err string
		services     []string
		isUsable     bool
	}{
		"warm, busy":      {"warm", "systemResourceAvailibility/resourceBusy", []string{"MonitorStart"}, true},
		"hot, generic":    {"hot", "operation/generic", []string{"MonitorStart"}, true},
		"out of service":  {"warm", "systemResourceAvailibility/resourceOutOfService", []string{"MonitorStart"}, false},
		"without its PBX": {"warm", "operation/generic", []string{"MonitorStart", "SnapshotDevice"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			refusalCases[tc.standby].run(t, func(r *linktest.Rig) {
				r.Fault(switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 3})
				r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
				r.Fault(switchsim.Fault{Kind: "deny", Link: 1, Services: tc.services, Error: tc.err})
				r.Await(5*time.Second, "the other link", monitoredOn("l2"))
				epoch := r.Epoch()
				time.Sleep(40 * time.Second)
				wantClaims(r, epoch, 0)
				active, _ := r.State().Link("l2")
				if err := r.Nodes[active.Node].Links.Switch("l1"); err != nil {
					t.Fatal(err)
				}
				if !tc.isUsable {
					time.Sleep(40 * time.Second)
					wantClaims(r, epoch, 0)
					return
				}
				r.Await(40*time.Second, "the change", func(*fsm.State) bool { return r.Epoch() > epoch })
				time.Sleep(500 * time.Millisecond)
				r.Fault(switchsim.Fault{Kind: "clear"})
				r.Await(5*time.Second, "its monitors", monitoredOn("l1"))
				wantClaims(r, epoch, 1)
			})
		})
	}
}
