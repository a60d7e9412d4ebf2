package daemon_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

func TestRefusedMonitorsAreReported(t *testing.T) {
	link, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	pbx, err := switchsim.New(switchsim.Options{CSTA: cstaface.Options{Links: []net.Listener{link}}})
	if err != nil {
		t.Fatal(err)
	}
	go pbx.Run(t.Context())
	defer pbx.Close()
	d := startNode(t)
	d.untilReady(t)
	for giveUp := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		r, err := d.api.Devices(t.Context(), new(apipb.DevicesRequest))
		if len(r.GetDevices()) > 0 {
			break
		}
		if time.Now().After(giveUp) {
			t.Fatalf("the node has none of its file's devices: %v", err)
		}
	}
	for _, tc := range []struct{ dn, health, want string }{
		{"4000", "unhealthy", "switch pbx refuses every monitor (DN 400"},
		{"1000", "ok", "switch pbx refuses 1 of 2 monitors (DN 4001: operation/"},
	} {
		file := fmt.Sprintf("switch \"pbx\" {\n monitor_all = true\n link \"a\" { address = %q }\n dn %q {}\n dn \"4001\" {}\n}\n", link.Addr(), tc.dn)
		if r, err := d.api.Apply(t.Context(), &apipb.ApplyRequest{Text: file}); err != nil || len(r.Errors) > 0 {
			t.Fatal(r, err)
		}
		reported := func(f *apipb.Finding) bool { return f.Health == tc.health && strings.Contains(f.Text, tc.want) }
		for giveUp := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
			r, err := d.api.Status(t.Context(), new(apipb.StatusRequest))
			if slices.ContainsFunc(r.GetFindings(), reported) {
				break
			}
			if time.Now().After(giveUp) {
				t.Fatalf("no finding %q: %v, %v", tc.want, r.GetFindings(), err)
			}
		}
	}
}
