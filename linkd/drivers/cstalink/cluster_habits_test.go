package cstalink_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

// A switch hangs under traffic: it loses what it had to say, and its connections stay.
// When it is back its devices are compared, so that no call is left stuck.
func TestSwitchThatHangs(t *testing.T) {
	for _, silent := range []time.Duration{3 * time.Second, 8 * time.Second, 15 * time.Second} {
		t.Run(silent.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const rate = 5
				r := linktest.New(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 60, rate, 4 }, "a", "b")
				defer r.Close()
				r.Begin("a")
				time.Sleep(10 * time.Second)
				epoch := r.Epoch()
				r.Fault(switchsim.Fault{Kind: "hang", Seconds: silent.Seconds()})
				time.Sleep(silent - time.Millisecond)
				if s := r.Nodes["a"].Link("l1").Silent; silent > 5*time.Second && s < silent/2 {
					t.Errorf("a link whose switch has hung for %v says that it was silent for %v", silent, s)
				}
				time.Sleep(8 * time.Second)
				r.Quiesce(rate)
				if calls, _ := r.Compare(); calls < 5 {
					t.Errorf("%d calls compared", calls)
				}
				if r.Epoch() != epoch {
					t.Error("the link was given up")
				}
			})
		})
	}
}

// One that hangs for a moment is found out, too, and the call whose end it lost is cleared:
// it is asked a second after its last event, and a client's request that it doesn't answer
// shows a shorter silence.
func TestSwitchThatHangsForAMoment(t *testing.T) {
	for silent, asks := range map[time.Duration]bool{1400 * time.Millisecond: false, 800 * time.Millisecond: true} {
		t.Run(silent.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 60, 20, 4 }, "a")
				defer r.Close()
				r.Begin("a")
				time.Sleep(10 * time.Second)
				call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550000", To: "1900"})
				r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
				r.Fault(switchsim.Fault{Kind: "hang", Link: 1, Seconds: silent.Seconds()})
				if asks {
					r.Request(linktest.MakeCall("1905", "1906"))
				}
				time.Sleep(silent / 2)
				r.Do(switchsim.Move{Action: "clear", Device: "1900", Call: call})
				if d, _ := r.State().Device("sw", "1900"); len(d.Calls) != 1 {
					t.Fatalf("1900 has the calls %v: the switch lost nothing", d.Calls)
				}
				r.Await(10*time.Second, "the call's end is found", func(v *fsm.State) bool {
					d, _ := v.Device("sw", "1900")
					return len(d.Calls) == 0
				})
			})
		})
	}
}

// heard lists what clients were told of a device's service.
func heard(r *linktest.Rig, device string) (told []string) {
	v := r.State()
	_ = v.Feed().After(v.Feed().Floor(), func(rec *fsm.Record) bool {
		if f := rec.GetFeature(); f.GetDevice() == device && (f.Type == fsmpb.EventType_OUT_OF_SERVICE || f.Type == fsmpb.EventType_BACK_IN_SERVICE) {
			told = append(told, f.Type.String())
		}
		return true
	})
	return told
}

// One device for which the switch doesn't answer MonitorStart holds up nobody: not
// after the leader's death, and not after that of a link.
func TestOneSilentDevice(t *testing.T) {
	for name, lose := range map[string]func(*linktest.Rig){
		"leader": func(r *linktest.Rig) { r.Nodes["a"].Kill(); r.Nodes["b"].Lead() },
		"link": func(r *linktest.Rig) {
			r.Fault(switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 3600})
			r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, nil, "a", "b")
				defer r.Close()
				r.Configure("standby", "warm")
				for _, n := range r.Nodes {
					n.Start()
				}
				r.Begin("a")
				time.Sleep(5 * time.Second)
				epoch := r.Epoch()
				r.Fault(switchsim.Fault{Kind: "mute", Services: []string{"MonitorStart"}, Device: "1003"})
				lose(r)
				r.Await(2*time.Second, "normal", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return sw.Ready && sw.Epoch != epoch })
				r.Await(time.Second, "all others are monitored and compared", func(v *fsm.State) bool {
					for d := range v.Unwatched("sw") {
						if d.Id != "1003" {
							return false
						}
					}
					return linktest.Ready(v)
				})
				time.Sleep(10 * time.Second)
				if told := heard(r, "1003"); !slices.Equal(told, []string{"OUT_OF_SERVICE"}) {
					t.Errorf("clients of the device were told %v", told)
				}
				r.Fault(switchsim.Fault{Kind: "mute", Count: -1})
				r.Await(time.Minute, "the device is monitored again", func(v *fsm.State) bool {
					for range v.Unwatched("sw") {
						return false
					}
					return linktest.Ready(v)
				})
				if told := heard(r, "1003"); !slices.Equal(told, []string{"OUT_OF_SERVICE", "BACK_IN_SERVICE"}) {
					t.Errorf("clients of the device were told %v", told)
				}
			})
		})
	}
}

// Many devices for which the switch doesn't answer leave room for clients' requests,
// and those that wait behind them don't hold up clients for long.
func TestManySilentDevices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents = 100 }, "a")
		defer r.Close()
		r.Nodes["a"].Start()
		r.Begin("a")
		epoch := r.Epoch()
		r.Fault(switchsim.Fault{Kind: "mute", Services: []string{"MonitorStart"}})
		r.Fault(switchsim.Fault{Kind: "drop"})
		r.Await(5*time.Second, "normal", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return sw.Ready && sw.Epoch != epoch })
		began := time.Now()
		r.Reply(r.Request(&fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1900", On: true}), time.Second)
		if d := time.Since(began); d > 100*time.Millisecond {
			t.Errorf("a request was answered after %v", d)
		}
	})
}

// A switch that doesn't know RequestSystemStatus is used like any other.
func TestSwitchWithoutStatusRequest(t *testing.T) {
	for _, habit := range []cstaface.StatusRequest{cstaface.StatusRefused, cstaface.StatusIgnored} {
		for _, second := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, speaks first %v", habit, !second), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.CSTA.StatusRequest, o.CSTA.ClientFirst = habit, second }, "a", "b")
					defer r.Close()
					r.Configure("edition", "6") // which has linkage IDs
					for _, n := range r.Nodes {
						n.Start()
					}
					r.Begin("a")
					r.Script()
					time.Sleep(time.Minute) // keepalives
					epoch := r.Epoch()
					if losses := r.Nodes["a"].Link("l1").Losses + r.Nodes["a"].Link("l2").Losses; epoch != 1 || losses != 0 {
						t.Errorf("epoch %d after a quiet minute, %d losses", epoch, losses)
					}
					r.Nodes["a"].Kill()
					r.Nodes["b"].Lead()
					r.Await(2*time.Second, "b leads", func(v *fsm.State) bool { return r.Epoch() != epoch && linktest.Ready(v) })
					if calls, _ := r.Compare(); calls < 5 {
						t.Errorf("%d calls compared", calls)
					}
				})
			})
		}
	}
}

// A switch that never answers a service forgets calls while its links are down: they end
// as soon as with any other, and everything is compared.
func TestSwitchThatIgnoresServices(t *testing.T) {
	for _, ignored := range [][]string{{"GetForwarding"}, {"GetAgentState", "GetDoNotDisturb", "GetForwarding", "SnapshotCall"}} {
		t.Run(fmt.Sprint(len(ignored)), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) { o.Agents = 100 }, "a")
				defer r.Close()
				r.Begin("a")
				r.Script()
				epoch := r.Epoch()
				r.Fault(switchsim.Fault{Kind: "mute", Services: ignored})
				r.Fault(switchsim.Fault{Kind: "forget", Count: 3})
				r.Fault(switchsim.Fault{Kind: "drop"})
				r.Await(8*time.Second, "all is compared", func(v *fsm.State) bool { return r.Epoch() != epoch && linktest.Ready(v) })
				if calls, _ := r.Compare(); calls == 0 {
					t.Error("no call compared")
				}
			})
		})
	}
}

// A switch with few call IDs gives them to other calls at once: each device is told what happened there.
func TestCallIDsUsedAgain(t *testing.T) {
	short.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) {
			o.Agents, o.Rate, o.Speed, o.CSTA.NoLinkage, o.Habits.ReuseIDs = 40, 5, 4, true, true
		}, "a")
		defer r.Close()
		r.Begin("a")
		time.Sleep(10 * time.Second)
		start := r.Now()
		time.Sleep(5 * time.Minute)
		r.Quiesce(0)
		if n := r.SameEvents(start); n < 1000 {
			t.Errorf("only %d events", n)
		}
	})
}
