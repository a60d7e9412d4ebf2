package setup

import (
	"cmp"
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/setup/probe"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/eslface"
)

const twoServers = "192.0.2.50,192.0.2.51"

func TestSeveralSoftswitchAddressesAreSeparateServers(t *testing.T) {
	t.Setenv(config.PasswordVariable(switchName), "secret")
	for seed, want := range map[Seed]bool{
		{Asterisk: twoServers}:                           true,
		{FreeSWITCH: twoServers, Domain: "acme.example"}: true,
		{Asterisk: twoServers, SameServer: true}:         false,
		{Asterisk: "192.0.2.50"}:                         false,
		{CSTA: "192.0.2.50:1040,192.0.2.51:1040"}:        false,
	} {
		h := newHost(t)
		h.must(Options{Seed: seed})
		if got := h.load("holdline/linkd.hcl").Switches[0].SeparateServers; got != want {
			t.Errorf("%+v: separate_servers is %t, want %t", seed, got, want)
		}
	}
}

func TestMistakenServersAreRejected(t *testing.T) {
	for seed, want := range map[Seed]string{
		{Asterisk: "192.0.2.50,192.0.2.50:5038"}:    "listed twice",
		{CSTA: "192.0.2.50:1040", SameServer: true}: "--same-server applies only",
	} {
		err := newHost(t).run(Options{Seed: seed})
		if !errors.Is(err, ErrInput) {
			t.Fatalf("%+v: error %v, want one about the input", seed, err)
		}
		contains(t, err.Error(), want)
	}
}

func TestDiscoveryCombinesTheServersThatRespond(t *testing.T) {
	t.Setenv(config.PasswordVariable(switchName), "secret")
	h := newHost(t)
	synctest.Test(t, func(t *testing.T) {
		h.dial = dialPorts(map[string]*grouptest.Pipes{"192.0.2.50:5038": simulateAsteriskPort(t, 2), "192.0.2.52:5038": simulateAsteriskPort(t, 4)})
		h.must(Options{Asterisk: twoServers + ",192.0.2.52", Probe: new(true)})
	})
	contains(t, h.out.String(), "192.0.2.51:5038 was not listed: connection refused", "4 phones and 1 queue.")
}

func TestTwoAddressesOfOneFreeSWITCHAreLinksToOneServer(t *testing.T) {
	h := newHost(t)
	h.simulateFreeSWITCH(eslface.Options{}, func(ctx context.Context) {
		h.must(Options{FreeSWITCH: twoServers, Probe: new(true)})
		contains(t, h.out.String(), "the same FreeSWITCH as 192.0.2.50:8021", "lead to one server")
		sw := &h.load("holdline/linkd.hcl").Switches[0]
		if sw.SeparateServers || len(sw.Links) != 2 {
			t.Errorf("separate_servers is %t with %d links, want false with 2", sw.SeparateServers, len(sw.Links))
		}
		sw.SeparateServers = true
		report, _ := probe.FreeSWITCH(ctx, probe.Options{Switch: sw, Dial: h.dial}, "secret")
		contains(t, report, "the same FreeSWITCH as link pbx-1")
	})
}

func TestLoginDecidesWhetherAddressesAreOneAsterisk(t *testing.T) {
	t.Setenv(config.PasswordVariable(switchName), "secret")
	const one, alias, other, down = "192.0.2.50:5038", "192.0.2.51:5038", "192.0.2.52:5038", "192.0.2.53:5038"
	for _, c := range []struct {
		seed     Seed
		separate bool
		text     string
	}{
		{Seed{Asterisk: one + "," + alias}, false, "lead to one server"},
		{Seed{Asterisk: one + "," + alias, DNs: "1000"}, false, "lead to one server"},
		{Seed{Asterisk: one + "," + one}, false, "lead to one server"},
		{Seed{Asterisk: one + "," + other}, true, "lead to separate servers"},
		{Seed{Asterisk: other + "," + one + "," + alias}, true, alias + " is the same Asterisk as " + one},
		{Seed{Asterisk: one + "," + alias + "," + down}, true, "Assuming that the 3 addresses are separate"},
		{Seed{Asterisk: one + "," + alias, Probe: new(false)}, true, "Assuming that the 2 addresses are separate"},
	} {
		h := newHost(t)
		synctest.Test(t, func(t *testing.T) {
			first := simulateAsteriskPort(t, 2)
			h.dial = dialPorts(map[string]*grouptest.Pipes{one: first, alias: first, other: simulateAsteriskPort(t, 2)})
			c.seed.Probe = cmp.Or(c.seed.Probe, new(true))
			h.must(Options{Seed: c.seed})
		})
		contains(t, h.out.String(), c.text)
		if got := h.load("holdline/linkd.hcl").Switches[0].SeparateServers; got != c.separate {
			t.Errorf("%s: separate_servers is %t, want %t", c.seed.Asterisk, got, c.separate)
		}
	}
}

// simulateAsteriskPort runs an Asterisk with one queue, and returns its AMI port.
func simulateAsteriskPort(t *testing.T, phones int) *grouptest.Pipes {
	port := grouptest.NewPipes()
	var o switchsim.Options
	o.Agents, o.Manual, o.Queues = phones-1, 1, 1
	o.AMI.Ports, o.AMI.User = []net.Listener{port}, "holdline"
	sim, err := switchsim.New(o)
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = sim.Run(t.Context()) }()
	return port
}

func dialPorts(ports map[string]*grouptest.Pipes) func(context.Context, string) (net.Conn, error) {
	return func(_ context.Context, address string) (net.Conn, error) {
		if ports[address] == nil {
			return nil, errors.New("connection refused")
		}
		return ports[address].Dial("192.0.2.100"), nil
	}
}

func TestPhoneContextsAreSetOnlyAfterALogin(t *testing.T) {
	t.Setenv(config.PasswordVariable(switchName), "secret")
	for _, probes := range []bool{false, true} {
		h := newHost(t)
		synctest.Test(t, func(t *testing.T) {
			h.dial = dialPorts(map[string]*grouptest.Pipes{"192.0.2.50:5038": simulateAsteriskPort(t, 2)})
			h.must(Options{Asterisk: "192.0.2.50", Probe: &probes})
		})
		if got := h.load("holdline/linkd.hcl").Switches[0].Asterisk().PhoneContexts; got != probes {
			t.Errorf("with --probe=%t, phone_contexts is %t", probes, got)
		}
	}
}
