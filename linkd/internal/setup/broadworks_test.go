package setup

import (
	"context"
	"fmt"
	"net"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/group/instant"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestBroadWorksProbeFailsOneLoginAtMost(t *testing.T) {
	for _, c := range []struct{ xsps, password, wantErr, wantOutput string }{
		{"xsp1:80,xsp2:80", "secret", "<nil>", "Login succeeded at xsp2:80"},
		{"down:80,xsp2:80", "secret", "<nil>", "Warning: log in to BroadWorks at down:80"},
		{"down:80", "secret", "connection refused", ""},
		{"xsp1:80,xsp2:80", "wrong", "rejected the login", ""},
	} {
		t.Setenv(config.PasswordVariable(switchName), c.password)
		h := newHost(t)
		synctest.Test(t, func(t *testing.T) {
			port := instant.NewPipes()
			var o switchsim.Options
			o.Xsi.XSPs = []net.Listener{port}
			sim, err := switchsim.New(o)
			if err != nil {
				t.Fatal(err)
			}
			go func() { _ = sim.Run(t.Context()) }()
			h.dial = func(_ context.Context, address string) (net.Conn, error) {
				if address == "down:80" {
					return nil, syscall.ECONNREFUSED
				}
				return port.Dial("192.0.2.100"), nil
			}
			err = h.run(Options{Seed: Seed{BroadWorks: c.xsps, User: "ctiadmin@pbx.example", DNs: "1000", Probe: new(true)}})
			contains(t, fmt.Sprint(err), c.wantErr)
			contains(t, h.out.String(), c.wantOutput)
			if n := sim.Xsi().Counters; n.Unauthorized > 1 || n.ChannelsOpened > 0 {
				t.Errorf("%d logins failed, and %d channels were opened", n.Unauthorized, n.ChannelsOpened)
			}
		})
	}
}
