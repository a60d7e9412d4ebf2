package setup

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

func (h *host) edit(c Changes) {
	h.t.Helper()
	if err := Edit(context.Background(), c, h.System); err != nil {
		h.t.Fatalf("%v\n%s", err, &h.out)
	}
}

func TestEditAddsSIPAndIVRListenersOnce(t *testing.T) {
	for want, c := range map[string]Changes{
		`ivr_listener "ivr" { address = ":7700"`:                   {Listener: ivr},
		`sip_listener "sip" { switch = "pbx" pbxs = ["192.0.2.5"]`: {Listener: sip},
		`pbxs = ["10.0.0.0/8", "192.0.2.6"]`:                       {Listener: sip, PBXs: "10.0.0.0/8,192.0.2.6"},
		`pbxs = ["192.0.2.7"] registrar = "192.0.2.7:5060"`:        {Listener: sip, Registrar: "192.0.2.7:5060"},
	} {
		h := newHost(t)
		h.installed()
		h.edit(c)
		h.edit(c)
		contains(t, h.load("etc/linkd.hcl").String(), want)
		contains(t, h.out.String(), "Nothing was changed", "Listener "+c.Listener+" is at 192.0.2.100:")
	}
}

func TestRejectedPasswordNeedsConfirmationAtATerminal(t *testing.T) {
	for name, tc := range map[string]struct {
		password string
		answers  []string // nil: there is no terminal
		yes      bool
		want     error
	}{
		"accepted":  {password: "secret", answers: []string{}},
		"declined":  {password: "secert", answers: []string{"anyway", ""}, want: errCancelled},
		"confirmed": {password: "next", answers: []string{"anyway", "y"}},
		"--yes":     {password: "next", answers: []string{}, yes: true},
		"script":    {password: "next"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			h.installed()
			h.In = strings.NewReader(tc.password)
			if tc.answers != nil {
				h.answer(tc.answers...)
			}
			want := tc.password + "\n"
			if tc.want != nil {
				want = h.files()["etc/pbx.password"]
			}
			var err error
			h.simulate(nil, func() {
				err = Edit(context.Background(), Changes{Password: "pbx", Yes: tc.yes, PasswordFile: "-"}, h.System)
			})
			if got := h.files()["etc/pbx.password"]; !errors.Is(err, tc.want) || got != want {
				t.Errorf("error %v, stored %q, want %q\n%s", err, got, want, &h.out)
			}
		})
	}
}

// recordedConn keeps what is written to it.
type recordedConn struct {
	net.Conn
	sent *strings.Builder
}

func (c recordedConn) Write(data []byte) (int, error) {
	c.sent.Write(data)
	return c.Conn.Write(data)
}

func TestNewCSTALoginIsTestedBeforeItIsStored(t *testing.T) {
	h := newHost(t)
	h.write("old", "<login>old</login>")
	h.write("new", "<login>new</login>")
	h.must(Options{CSTA: "pbx:1040", LoginFile: "old"})
	h.answer() // any question cancels
	var sent strings.Builder
	var err error
	h.simulate(&cstaface.Options{}, func() {
		dial := h.dial
		h.dial = func(ctx context.Context, address string) (net.Conn, error) {
			contains(t, h.files()["holdline/pbx.login"], "old")
			conn, err := dial(ctx, address)
			return recordedConn{conn, &sent}, err
		}
		err = Edit(context.Background(), Changes{File: "holdline/linkd.hcl", Password: "pbx", LoginFile: "new"}, h.System)
	})
	if err != nil {
		t.Fatalf("%v\n%s", err, &h.out)
	}
	contains(t, sent.String(), "new</login>")
	contains(t, h.files()["holdline/pbx.login"], "new")
}

func TestRemovedSwitchLeavesSharedListeners(t *testing.T) {
	h := newHost(t)
	h.installed()
	kept := h.files()["etc/linkd.hcl"] + "app_listener \"both\" {\naddress = \":1\"\nswitches = [\"pbx\", \"west\"]\n}\n"
	h.write("etc/linkd.hcl", kept+`app_listener "one" {
  address  = ":2"
  switches = ["west"]
}
csta_listener "ts" {
  address = ":3"
  switch  = "west"
}
webhook "crm" {
  url         = "https://crm.example"
  secret_file = "key"
  switches    = ["west", "pbx"]
}`)
	f, err := parseText([]byte(h.files()["etc/linkd.hcl"]))
	if err != nil {
		t.Fatal(err)
	}
	changed := stopServing(f, h.load("etc/linkd.hcl"), "west")
	text := f.Bytes()
	if changed != 4 || strings.Contains(string(text), "west") {
		t.Fatalf("%d blocks were changed:\n%s", changed, text)
	}
	c, err := config.Parse(fileName, text)
	if err != nil || len(c.Apps) != 1 || len(c.Webhooks) != 1 {
		t.Errorf("error %v:\n%s", err, text)
	}
}
