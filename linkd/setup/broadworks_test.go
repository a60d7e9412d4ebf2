package setup

import (
	"context"
	"fmt"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/xsi"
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
			port := grouptest.NewPipes()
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
			err = h.run(Options{BroadWorks: c.xsps, User: "ctiadmin@pbx.example", DNs: "1000", Probe: new(true)})
			contains(t, fmt.Sprint(err), c.wantErr)
			contains(t, h.out.String(), c.wantOutput)
			if n := sim.Xsi().Counters; n.Unauthorized > 1 || n.ChannelsOpened > 0 {
				t.Errorf("%d logins failed, and %d channels were opened", n.Unauthorized, n.ChannelsOpened)
			}
		})
	}
}

func TestBroadWorksProbeTurnsHotStandbyOnIfTheServerAcceptsIt(t *testing.T) {
	const all = 3 * (10*6 + 1) // nodes, stations, packages and the queue
	type server struct {
		*switchsim.Switch
		client *xsi.Client
	}
	fault := func(f switchsim.Fault) func(*testing.T, server) {
		return func(t *testing.T, s server) {
			if err := s.Break(f); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second) // a new limit on the rate permits no request at first
		}
	}
	runningCluster := func(t *testing.T, s server) {
		channel, err := s.client.Open(t.Context(), xsi.Channel{ChannelSetID: "live", ApplicationID: "holdline-n2"}, xsi.ChannelOptions{})
		if err == nil {
			t.Cleanup(channel.Close)
			wanted := xsi.Subscription{Event: xsi.PackageDoNotDisturb, ChannelSetID: "live", ApplicationID: "holdline-n2"}
			_, err = s.client.Subscribe(t.Context(), xsi.UserTarget("1900@pbx.example"), wanted)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		perPackage int
		prepare    func(*testing.T, server)
		change     func(*Seed)
		wantHot    bool
		wantOutput string
		wantLeft   int // subscriptions
	}{
		"no limit":               {wantHot: true, wantOutput: "hot_standby is on"},
		"just enough":            {prepare: fault(switchsim.Fault{Kind: "subscriptionlimit", Count: all}), wantHot: true},
		"a user is no agent":     {prepare: fault(switchsim.Fault{Kind: "notagent", Device: "1901"}), wantHot: true},
		"an unknown DN":          {change: func(s *Seed) { s.DNs += ",4711" }, wantHot: true},
		"a limit on the rate":    {prepare: fault(switchsim.Fault{Kind: "ratelimit", Count: 20}), wantHot: true},
		"two for each package":   {perPackage: 2, wantOutput: "holdline-n1, holdline-n2, holdline-n3"},
		"no room for the last":   {prepare: fault(switchsim.Fault{Kind: "subscriptionlimit", Count: all - 3}), wantOutput: "linkctl apply"},
		"only unknown DNs":       {change: func(s *Seed) { s.DNs, s.Queues = "4711", "" }, wantOutput: "4711@pbx.example"},
		"a cluster has the IDs":  {prepare: runningCluster, wantOutput: "another cluster", wantLeft: 1},
		"refused, but requested": {perPackage: 2, change: func(s *Seed) { s.HotStandby = true }, wantHot: true, wantOutput: "Ask the carrier"},
		"warm standby":           {change: func(s *Seed) { s.Standby = "warm" }},
		"no probe":               {change: func(s *Seed) { s.Probe = nil }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(config.PasswordVariable(switchName), "secret")
			h := newHost(t)
			synctest.Test(t, func(t *testing.T) {
				port := grouptest.NewPipes()
				var o switchsim.Options
				o.Queues, o.Xsi.XSPs, o.Xsi.MaxPerPackage = 1, []net.Listener{port}, c.perPackage
				sim, err := switchsim.New(o)
				if err != nil {
					t.Fatal(err)
				}
				go func() { _ = sim.Run(t.Context()) }()
				h.dial = func(context.Context, string) (net.Conn, error) { return port.Dial("192.0.2.100"), nil }
				client, _ := xsi.NewClient(xsi.Options{
					URL: "http://xsp1", Credentials: xsi.Basic("ctiadmin@pbx.example", "secret"),
					Dial: func(ctx context.Context, _, address string) (net.Conn, error) { return h.dial(ctx, address) },
				})
				defer client.Close()
				seed := Seed{BroadWorks: "xsp1:80", User: "ctiadmin@pbx.example", DNs: "1900-1909", Queues: "7000", Probe: new(true)}
				if c.prepare != nil {
					c.prepare(t, server{sim, client})
				}
				if c.change != nil {
					c.change(&seed)
				}
				h.must(Options{Nodes: 3, Seed: seed})
				contains(t, h.out.String(), c.wantOutput)
				if isHot := h.load("holdline/n3/linkd.hcl").Switches[0].BroadWorks().HotStandby; isHot != c.wantHot {
					t.Errorf("hot_standby is %v after this output:\n%s", isHot, h.out.String())
				}
				if left := len(sim.Xsi().Subscriptions); left != c.wantLeft {
					t.Errorf("the server has %d subscriptions, want %d", left, c.wantLeft)
				}
			})
		})
	}
}
