package setup

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/group/instant"
	"github.com/holdline/holdline/linkd/internal/setup/probe"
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
		ports := make(map[string]*instant.Pipes)
		for address, phones := range map[string]int{"192.0.2.50:5038": 2, "192.0.2.52:5038": 4} {
			ports[address] = instant.NewPipes()
			var o switchsim.Options
			o.Agents, o.Manual, o.Queues = phones-1, 1, 1
			o.AMI.Ports, o.AMI.User = []net.Listener{ports[address]}, "holdline"
			sim, err := switchsim.New(o)
			if err != nil {
				t.Fatal(err)
			}
			go func() { _ = sim.Run(t.Context()) }()
		}
		h.dial = func(_ context.Context, address string) (net.Conn, error) {
			if ports[address] == nil {
				return nil, errors.New("connection refused")
			}
			return ports[address].Dial("192.0.2.100"), nil
		}
		h.must(Options{Seed: Seed{Asterisk: twoServers + ",192.0.2.52", Probe: new(true)}})
	})
	contains(t, h.out.String(), "192.0.2.51:5038 was not listed: connection refused", "4 phones and 1 queue.")
}

func TestTwoAddressesOfOneFreeSWITCHAreReported(t *testing.T) {
	h := newHost(t)
	h.simulateFreeSWITCH(eslface.Options{}, func(ctx context.Context) {
		h.must(Options{Seed: Seed{FreeSWITCH: twoServers, Probe: new(true)}})
		contains(t, h.out.String(), "the same FreeSWITCH as 192.0.2.50:8021")
		o := probe.Options{Switch: &h.load("holdline/linkd.hcl").Switches[0], Dial: h.dial}
		report, _ := probe.FreeSWITCH(ctx, o, "secret")
		contains(t, report, "the same FreeSWITCH as link pbx-1")
	})
}
