package broadworks_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
)

// Whatever class of request is throttled during traffic, few are sent, and the state recovers.
func TestBroadWorksBacksOff(t *testing.T) {
	t.Parallel()
	for _, c := range short.First([]struct {
		services   string
		retryAfter int
		seconds    float64
		most       uint64 // requests of all nodes during the fault
	}{
		{"eventresponse", 12, 11, 12},
		{"eventresponse", 45, 44, 12}, // the channels expire
		{"eventresponse", 0, 11, 100},
		{"heartbeat", 12, 11, 6},
		{"heartbeat", 50, 49, 6},
		{"refresh", 50, 49, 8},
		{"", 40, 39, 50}, // everything
	}) {
		t.Run(c.services, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
				defer r.Close()
				r.Begin("n1")
				r.Script()
				r.Sim.SetRate(1)
				time.Sleep(20 * time.Second)
				before := r.Sim.Xsi().Counters
				r.Fault(switchsim.Fault{Kind: "answer", Services: strings.Fields(c.services), HTTPStatus: 429, RetryAfter: c.retryAfter, Seconds: c.seconds})
				if c.services == "refresh" { // only a gap needs one
					r.Fault(switchsim.Fault{Kind: "losenumbers", Next: 3})
				}
				time.Sleep(time.Duration(c.seconds) * time.Second)
				during := r.Sim.Xsi().Counters
				n := during.Injected - before.Injected
				if t.Logf("%d requests in %g s", n, c.seconds); n == 0 || n > c.most {
					t.Errorf("want 1 to %d", c.most)
				}
				if c.services == "eventresponse" && during.Heartbeats == before.Heartbeats {
					t.Error("heartbeats stopped")
				}
				r.Sim.SetRate(0)
				time.Sleep(2 * time.Minute)
				r.Await(time.Minute, "resynced", linktest.Ready)
				if r.CompareXsi() == 0 {
					t.Error("no calls were compared")
				}
				compareSubscriptions(r)
			})
		})
	}
}

func TestBroadWorksThrottledCallControl(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"new"}, HTTPStatus: 429, RetryAfter: 12, Count: 1})
		for range 3 {
			if p := r.Reply(r.Request(linktest.MakeCall("1900", "1901")), time.Second); !strings.Contains(p.String(), "resourceBusy") {
				t.Errorf("response %v", p)
			}
			time.Sleep(4 * time.Second)
		}
		if p := r.Reply(r.Request(linktest.MakeCall("1900", "1901")), time.Second); p.GetDone().Result != fsmpb.OutcomeResult_DONE {
			t.Errorf("after Retry-After: %v", p)
		}
		if asked, _ := r.Asked("new"); asked != 1 {
			t.Errorf("%d calls were made, want 1", asked)
		}
	})
}

// A failover without notice or traffic is found by the audit alone, within its rate.
func TestBroadWorksCallAudit(t *testing.T) {
	t.Parallel()
	scale := 1 // a tenth of the devices at a tenth of the default rate
	if os.Getenv("HOLDLINE_SOAK") != "" {
		scale = 10
	}
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Agents, o.Queues, o.RoutePoints = 110*scale, 1, 1
		}, "n1")
		defer r.Close()
		r.Configure("resync_rate", "10000")
		if scale == 1 {
			r.Configure("call_audit_rate", "5")
			time.Sleep(2 * time.Second) // the links reopen with it
		}
		r.Begin("n1")
		fill(r, stations(r), 80*scale) // 100 devices each
		busy, audited := map[string]bool{}, map[string]bool{}
		for p := range liveParts(r) {
			busy[p.device] = true
		}
		for range 60 {
			began, events := time.Now(), r.Sim.Xsi().Counters.Events
			time.Sleep(time.Second)
			devices := map[string]bool{}
			for _, q := range r.Sim.Requests() {
				if (q.Service == "call" || q.Service == "refresh") && !q.At.Before(began) {
					d := strings.TrimSuffix(q.Devices[0], "@pbx.example")
					if devices[d], audited[d] = true, true; q.Service == "refresh" && d[0] == '1' {
						t.Errorf("the audit refreshed user %s, whose calls are unchanged", d)
					}
				}
			}
			if n := r.Sim.Xsi().Counters.Events - events; len(devices) > 5*scale+1 || n > 2 {
				t.Fatalf("%d audits and %d events in one second", len(devices), n)
			}
		}
		for d := range audited {
			if !busy[d] {
				t.Errorf("idle device %s was audited", d)
			}
		}
		if len(busy) < 100*scale || len(audited) != len(busy) || r.State().Counters().Unsynced != 0 {
			t.Errorf("%d of %d devices audited in 60 s, %d corrections", len(audited), len(busy), r.State().Counters().Unsynced)
		}
		parts, at := liveParts(r), r.End()
		r.Fault(switchsim.Fault{Kind: "failover", Server: 1, Percent: 30, Notice: host.NoticeNone})
		time.Sleep(time.Minute)
		if lost, kept := (serverFailover{}).judge(r, parts, at); lost < 10*scale || kept < 10*scale {
			t.Errorf("%d parties lost, %d kept", lost, kept)
		}
		r.CompareXsi()
	})
}

func TestBroadWorksUserIDs(t *testing.T) {
	for name, aliases := range map[string]func(dn string) []string{
		"user_id": func(dn string) []string {
			return xsiusers.Join([]string{"Other_" + dn + "@pbx.example"}, "Desk_"+dn+"@pbx.example")
		},
		"user_id without domain": func(dn string) []string { return xsiusers.Join(nil, "Desk_"+dn) },
		"sole alias":             func(dn string) []string { return []string{"sip:" + dn + "@pbx.example", "Desk_" + dn + "@pbx.example"} },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) {
					linktest.BroadWorks(o)
					o.Xsi.UserPrefix = "Desk_"
				}, "n1", "n2")
				defer r.Close()
				put := &fsmpb.PutDevices{Switch: "sw"}
				for d := range r.State().Devices("sw") {
					put.Devices = append(put.Devices, &fsmpb.DeviceSetup{Id: d.Id, Kind: d.Kind, Aliases: aliases(d.Id)})
				}
				r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: put}})
				r.Begin("n1")
				r.Script()
				subscribed := r.Sim.Xsi().Counters.Subscribed
				r.Nodes["n1"].Kill()
				r.Nodes["n2"].Lead()
				time.Sleep(2 * time.Minute)
				if p := r.Reply(r.Request(linktest.MakeCall("1000", "1001")), time.Second); p.GetDone().Connection.GetDevice() != "1000" {
					t.Errorf("MakeCall: %v", p)
				}
				if n := r.CompareXsi(); n < 5 {
					t.Errorf("%d parts were compared", n)
				}
				if now := r.Sim.Xsi().Counters.Subscribed; now != subscribed || int(now) != len(put.Devices) {
					t.Errorf("%d DNs, %d subscriptions made before the failover, %d after", len(put.Devices), subscribed, now)
				}
				if slices.ContainsFunc(changes(r), func(c *fsmpb.CallChange) bool { return strings.Contains(c.String(), "Desk_") }) {
					t.Error("an event reports a user ID")
				}
			})
		})
	}
}

// The token is rotated, and its file is briefly empty, without an interruption of the link.
func TestBroadWorksBearerToken(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Error(err)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Xsi.Password, o.Xsi.Token = "another", "first"
		}, "n1")
		defer r.Close()
		write("first\r\n")
		r.Nodes["n1"].Adjust = func(o *linktest.Setup) { o.TokenFile = func(string) string { return file } }
		r.Nodes["n1"].Start()
		r.Begin("n1")
		epoch := r.Epoch()
		write("")
		synctest.Sleep(time.Minute + time.Second)
		write("second")
		r.Fault(switchsim.Fault{Kind: "token", Token: "second"})
		r.Script()
		time.Sleep(time.Minute)
		if n := r.CompareXsi(); n < 5 || r.Epoch() != epoch {
			t.Errorf("%d parts compared; epoch %d was %d", n, r.Epoch(), epoch)
		}
		r.Fault(switchsim.Fault{Kind: "token", Token: "third"})
		r.Await(time.Minute, "the link is down", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return !sw.LinkUp })
		write("third")
		r.Await(time.Minute, "the link is back", linktest.Ready)
	})
}
