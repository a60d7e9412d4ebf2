package setup

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/setup/probe"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/eslface"
)

// simulateFreeSWITCH runs test on virtual time, with a simulated FreeSWITCH at every address.
func (h *host) simulateFreeSWITCH(esl eslface.Options, test func(ctx context.Context)) {
	h.t.Setenv(config.PasswordVariable(switchName), "secret")
	synctest.Test(h.t, func(t *testing.T) {
		port := grouptest.NewPipes()
		o := switchsim.Options{ESL: esl}
		o.Agents, o.Manual, o.Queues, o.ESL.Ports = 2, 1, 1, []net.Listener{port}
		sim, err := switchsim.New(o)
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = sim.Run(t.Context()) }()
		h.dial = func(context.Context, string) (net.Conn, error) { return port.Dial("192.0.2.100"), nil }
		test(t.Context())
	})
}

func TestFreeSWITCHIsDiscoveredAndProbed(t *testing.T) {
	h := newHost(t)
	h.simulateFreeSWITCH(eslface.Options{}, func(ctx context.Context) {
		h.must(Options{FreeSWITCH: "192.0.2.50", Probe: new(true)})
		c := h.load("holdline/linkd.hcl")
		contains(t, c.String(), `dn "1000"`, `dn "7000" { kind = "acd" }`, `"pbx.example"`, "192.0.2.50:8021")
		contains(t, h.out.String(), "FreeSWITCH lists 3 phones and 1 queue.", `cidr="192.0.2.100/32"`, "apply-inbound-acl")
		o := probe.Options{Switch: &c.Switches[0], Dial: h.dial}
		if report, usable := probe.FreeSWITCH(ctx, o, "secret"); !usable || !strings.Contains(report, "pbx.example; phones: 3") || strings.Contains(report, "neither") {
			t.Error(report)
		}
		if report, usable := probe.FreeSWITCH(ctx, o, "wrong"); usable || !strings.Contains(report, "rejected the password") {
			t.Error(report)
		}
		c.Switches[0].FreeSWITCH().Context = "public"
		if report, _ := probe.FreeSWITCH(ctx, o, "secret"); !strings.Contains(report, `set context = "pbx.example"`) {
			t.Errorf("with another context: %s", report)
		}
		c.Switches[0].FreeSWITCH().Domain = "typo.example"
		if report, _ := probe.FreeSWITCH(ctx, o, "secret"); !strings.Contains(report, "domains with phones: pbx.example") {
			t.Error(report)
		}
	})
}

func TestFreeSWITCHNeedsOneDomain(t *testing.T) {
	for _, seed := range []Seed{{FreeSWITCH: "192.0.2.50", Probe: new(true)}, {FreeSWITCH: "192.0.2.50"}, {FreeSWITCH: "192.0.2.50", Domain: "a b"}} {
		h := newHost(t)
		h.simulateFreeSWITCH(eslface.Options{TwoTenants: true}, func(context.Context) {
			if err := h.run(Options{Seed: seed}); !errors.Is(err, ErrInput) || !strings.Contains(err.Error(), "domain") || len(h.files()) > 1 {
				t.Errorf("%+v: error %v, files %q", seed, err, h.files())
			}
		})
	}
}

func TestFreeSWITCHWithoutProbePrintsTheDiscovery(t *testing.T) {
	h := newHost(t)
	t.Setenv(config.PasswordVariable(switchName), "secret")
	h.must(Options{FreeSWITCH: "192.0.2.50", Domain: "acme.example"})
	contains(t, h.out.String(), "linkd.sock dn discover dns.csv")
}
