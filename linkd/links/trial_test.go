package links_test

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// onTrial runs a test on three nodes, of which a leads, with a switch that has been on trial from the start.
func onTrial(t *testing.T, budget int, change func(*switchsim.Options), test func(*testing.T, *linktest.Rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, change, "a", "b", "c")
		defer r.Close()
		r.Configure("trial_associations", "9")
		r.Configure("trial_monitors", strconv.Itoa(budget))
		r.Configure("trial", "true")
		r.LeadWithTransfers(nil)
		test(t, r)
	})
}

func trialOf(r *linktest.Rig) *fsmpb.Trial {
	sw, _ := r.State().Switch("sw")
	return sw.Trial
}

func TestRefusalLowersTheBudgetOfATrial(t *testing.T) {
	for name, limit := range map[string]func(*switchsim.Options){
		"monitors per device": func(o *switchsim.Options) { o.CSTA.MaxDeviceMonitors = 2 },
		"monitors in all":     func(o *switchsim.Options) { o.CSTA.MaxTotalMonitors = 60 },
		"associations":        func(o *switchsim.Options) { o.CSTA.MaxAssociations = 1 },
	} {
		t.Run(name, func(t *testing.T) {
			onTrial(t, 3, limit, func(t *testing.T, r *linktest.Rig) {
				time.Sleep(time.Minute)
				before, _ := r.Asked("MonitorStart")
				time.Sleep(time.Minute)
				after, _ := r.Asked("MonitorStart")
				trial, open := trialOf(r), len(r.Sim.CSTA.Associations())
				if trial.Budget > 2 || open != int(trial.Budget) || after != before || !linktest.Ready(r.State()) {
					t.Errorf("%d associations, %d further MonitorStart, trial %v", open, after-before, trial)
				}
			})
		})
	}
}

func TestTrialDoesNotRestartAnEndedMonitor(t *testing.T) {
	onTrial(t, 2, nil, func(t *testing.T, r *linktest.Rig) {
		monitored := func(v *fsm.State) bool {
			d, _ := v.Device("sw", "1900")
			return v.Reported(d)
		}
		r.Fault(switchsim.Fault{Kind: "stopmonitor", Device: "1900"})
		time.Sleep(10 * time.Second)
		r.Nodes["a"].Kill()
		r.Nodes["b"].Lead()
		time.Sleep(30 * time.Second)
		if sw, _ := r.State().Switch("sw"); !sw.Ready || monitored(r.State()) {
			t.Errorf("after a failover, 1900 is monitored: %t; switch: %v", monitored(r.State()), sw)
		}
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_ChangeTrial{ChangeTrial: &fsmpb.ChangeTrial{Switch: "sw", Step: &fsmpb.ChangeTrial_Retry{Retry: true}}}})
		r.Await(time.Minute, "the monitor after a retry", monitored)
	})
}

func TestTrialRejectsEveryChange(t *testing.T) {
	onTrial(t, 2, func(o *switchsim.Options) { o.RoutePoints = 1 }, func(t *testing.T, r *linktest.Rig) {
		from := r.End()
		r.Request(linktest.MakeCall("1900", "1901"))
		r.Request(&fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1000", Option: "notReady"})
		r.Request(&fsmpb.Request{Service: fsmpb.Service_RELAYED, Relay: &fsmpb.Relay{Name: "Escape"}})
		r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: "6000"}}})
		r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_SetCallData{SetCallData: new(fsmpb.SetCallData)}})
		rejected := 0
		_ = r.State().Feed().After(from, func(record *fsm.Record) bool {
			if record.GetReply().GetValue() == fsm.RefusedOnTrial {
				rejected++
			}
			return true
		})
		query := r.Request(&fsmpb.Request{Service: fsmpb.Service_RELAYED, Relay: &fsmpb.Relay{Name: "GetAgentState", Query: true}})
		if rejected != 5 || query == 0 {
			t.Errorf("%d of 5 changes were rejected, and the query is intent %d", rejected, query)
		}
	})
}

func TestTrialReleasesItsRoutePoints(t *testing.T) {
	onTrial(t, 2, func(o *switchsim.Options) { o.RoutePoints = 1 }, func(t *testing.T, r *linktest.Rig) {
		point := &fsmpb.DeviceSetup{Id: "6000", Kind: fsmpb.DeviceKind_ROUTE_POINT, DefaultRoute: "1900"}
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: []*fsmpb.DeviceSetup{point}}}})
		for _, step := range []struct {
			trial                               string
			registered, cancelled, associations int
		}{{"true", 0, 0, 2}, {"false", 1, 0, 4}, {"true", 1, 1, 2}} {
			r.Configure("trial", step.trial)
			time.Sleep(20 * time.Second)
			got := step
			got.registered, _ = r.Asked("RouteRegister")
			got.cancelled, _ = r.Asked("RouteRegisterCancel")
			got.associations = len(r.Sim.CSTA.Associations())
			if got != step || r.Epoch() != 1 {
				t.Errorf("%+v in epoch %d, want %+v in the first", got, r.Epoch(), step)
			}
		}
	})
}

func TestSoftswitchOnTrialRoutesNoCall(t *testing.T) {
	for _, name := range []string{"asterisk", "broadworks"} {
		linktest.OnSwitch(t, name, func(t *testing.T, r *linktest.Router) {
			r.Configure("trial", "true")
			r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "6000"})
			r.Hears(15*time.Second, "")
			r.Configure("trial", "false")
			r.Arrives("+19005550002")
		})
	}
}

func TestTrialPassesOverAFollowerWithoutAPath(t *testing.T) {
	onTrial(t, 2, nil, func(t *testing.T, r *linktest.Rig) {
		for _, link := range []string{"switch:1", "switch:2"} {
			r.Net.Reset("node:b", link)
			r.Net.Cut("node:b", link)
		}
		r.Await(time.Minute, "c stands by", func(*fsm.State) bool { return len(r.Nodes["c"].Continuing()) > 0 })
	})
}
