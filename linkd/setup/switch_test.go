package setup

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/setup/probe"
	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/csta/cstaber"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/amiface"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

// simulate runs test on virtual time, with a simulated Asterisk or, given its options, a CSTA switch at every address.
func (h *host) simulate(csta *cstaface.Options, test func()) {
	synctest.Test(h.t, func(t *testing.T) {
		port := grouptest.NewPipes()
		var o switchsim.Options
		if o.Agents, o.Manual, o.Queues = 2, 1, 1; csta != nil {
			o.CSTA = *csta
			o.CSTA.Links = []net.Listener{port}
		} else {
			o.AMI.Ports, o.AMI.User, o.AMI.Setup = []net.Listener{port}, "holdline", amiface.LocalMembers
		}
		sim, err := switchsim.New(o)
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = sim.Run(t.Context()) }()
		h.dial = func(context.Context, string) (net.Conn, error) { return port.Dial("192.0.2.100"), nil }
		test()
	})
}

func TestDiscoveryIsRetriedWithAnotherPassword(t *testing.T) {
	h := newHost(t)
	h.answer("user", "", "secret", "wrong", "Log in", "", "again", "y", "Password", "secret")
	var err error
	h.simulate(nil, func() { err = h.run(Options{Seed: localAsterisk}) })
	if err != nil {
		t.Fatal(err)
	}
	c := h.load("holdline/linkd.hcl")
	if password, _ := c.Password("pbx"); password != "secret" {
		t.Errorf("the password is %q", password)
	}
	contains(t, c.String(), `dn "1000"`, `dn "7000" { kind = "acd" }`)
	contains(t, h.out.String(), "Authentication failed", "1 queue.")
}

func TestFreePBXGetsItsFormOfMembers(t *testing.T) {
	const setting = `member_interface = "Local/{dn}@from-queue/n"`
	t.Setenv(config.PasswordVariable(switchName), "secret")
	for _, dns := range []string{"", "1000-1001"} {
		h := newHost(t)
		h.simulate(nil, func() {
			h.must(Options{Asterisk: "192.0.2.50", DNs: dns, Probe: new(true)})
			c := h.load("holdline/linkd.hcl")
			contains(t, c.String(), setting)
			contains(t, h.out.String(), "Detected FreePBX", "manager_custom.conf", "channelvars=CALLERID(num-pres)")
			o := probe.Options{Switch: &c.Switches[0], Dial: h.dial}
			if report, usable := probe.Asterisk(context.Background(), o, "secret"); !usable || strings.Contains(report, " set ") {
				t.Errorf("with the written file: %s", report)
			}
			if report, usable := probe.Asterisk(context.Background(), o, "wrong"); usable {
				t.Errorf("with a wrong password: %s", report)
			}
			c.Switches[0].Asterisk().MemberInterface = ""
			report, _ := probe.Asterisk(context.Background(), o, "secret")
			contains(t, report, "FreePBX", setting)
		})
	}
}

func TestFailedDiscoveryWritesNothing(t *testing.T) {
	h := newHost(t)
	t.Setenv(config.PasswordVariable(switchName), "wrong")
	var err error
	h.simulate(nil, func() { err = h.run(Options{Asterisk: "pbx", Probe: new(true)}) })
	if !strings.Contains(fmt.Sprint(err), "Authentication failed") || len(h.files()) > 1 {
		t.Errorf("error %v, files %q", err, h.files())
	}
}

func TestUnusableNamesAreSkipped(t *testing.T) {
	var out strings.Builder
	d := &draft{run: &run{sys: &System{Out: &out}}}
	d.adopt([]inventory.Device{
		{Number: "100", Kind: "station", Aliases: []string{"alice", "zoë"}, Context: "office"}, {Number: "alice", Kind: "acd"}, {Number: "first level", Kind: "acd"},
	})
	if len(d.dns) != 1 || fmt.Sprint(d.dns[0].Aliases) != "[alice]" || d.Context != "" || strings.Count(out.String(), "Skipped") != 3 {
		t.Errorf("DNs %v in context %q:\n%s", d.dns, d.Context, &out)
	}
}

func TestProbeChoosesProfileAndStandby(t *testing.T) {
	for name, test := range map[string]struct {
		port             int
		pbx              cstaface.Options
		profile, standby string
	}{
		"no limits":         {1040, cstaface.Options{}, "", "hot"},
		"one association":   {1040, cstaface.Options{MaxAssociations: 1}, "", "cold"},
		"profile by port":   {8882, cstaface.Options{}, "mitel-mx-one", "hot"},
		"unfitting profile": {4721, cstaface.Options{}, "", "hot"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			var err error
			h.simulate(&test.pbx, func() {
				err = h.run(Options{Nodes: 3, CSTA: joinAddress("pbx", test.port), DNs: "1000-1001", Probe: new(true)})
			})
			if err != nil {
				t.Fatalf("%v\n%s", err, &h.out)
			}
			if sw := h.load("holdline/n2/linkd.hcl").Switches[0]; string(sw.CSTA().Profile) != test.profile || string(sw.Standby) != test.standby || !sw.CSTA().Relay {
				t.Errorf("profile %q, standby %q\n%s", sw.CSTA().Profile, sw.Standby, &h.out)
			}
		})
	}
}

func TestListenerHasTheProbedEncoding(t *testing.T) {
	h := newHost(t)
	pbx := cstaface.Options{Wrap: func(c net.Conn) net.Conn {
		return cstaber.Accept(c, &cstaber.Endpoint{Framing: cstaber.FramingNone}, "", "")
	}}
	var err error
	h.simulate(&pbx, func() {
		err = h.run(Options{Nodes: 3, CSTA: "pbx:1040", DNs: "1000-1001", Listeners: "csta", Probe: new(true)})
	})
	if err != nil {
		t.Fatalf("%v\n%s", err, &h.out)
	}
	if l := h.load("holdline/n2/linkd.hcl").Listeners[0]; l.Encoding != "ber" || l.Framing != cstaber.FramingNone {
		t.Errorf("the listener has encoding %q and framing %q", l.Encoding, l.Framing)
	}
}

func TestInitNamesTheXMLListenerOfABERSwitch(t *testing.T) {
	for profile, want := range map[string]bool{"panasonic-kx": true, "mitel-mx-one": false} {
		h := newHost(t)
		h.must(Options{CSTA: "pbx:1040", DNs: "1000", Clients: "192.0.2.8", Profile: profile})
		if got := strings.Contains(h.out.String(), "listener uses XML"); got != want {
			t.Errorf("%s: the notice is %t, want %t:\n%s", profile, got, want, &h.out)
		}
	}
}

func TestLoginHasTheProfilesFormat(t *testing.T) {
	for address, want := range map[string]string{"aes:4721": "<a:password>a&lt;&amp;%s</a:password>", "hipath:7001": "cti:a<&%s"} {
		h := newHost(t)
		h.write("password", "a<&%s\n")
		h.must(Options{CSTA: address, User: "cti", PasswordFile: "password"})
		if _, err := config.Check("holdline/linkd.hcl"); err != nil {
			t.Error(err)
		}
		contains(t, h.files()["holdline/pbx.login"], want)
	}
}
