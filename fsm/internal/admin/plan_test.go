package admin_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

func stepOf(t *testing.T, n uint32, cs ...*fsmpb.Command) *fsmpb.Step {
	s := &fsmpb.Step{N: n}
	for _, c := range cs {
		data, err := proto.Marshal(c)
		if err != nil {
			t.Fatal(err)
		}
		s.Commands = append(s.Commands, data)
	}
	return s
}

func planned(plan uint64, steps ...*fsmpb.Step) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_DraftPlan{DraftPlan: &fsmpb.DraftPlan{Plan: plan, Steps: steps}}}
}

func accept(plan uint64, steps uint32, madeFor uint64) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_AcceptPlan{AcceptPlan: &fsmpb.AcceptPlan{Plan: plan, Steps: steps, MadeFor: madeFor}}}
}

func take(plan uint64, step uint32) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_TakeStep{TakeStep: &fsmpb.TakeStep{Plan: plan, Step: step}}}
}

func TestPlan(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.LevelOperators
	now := func() uint64 { return r.M.View().Counters().Provisioned }
	put := func(id string, aliases ...string) *fsmpb.Command {
		return fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: id, Aliases: aliases})
	}
	first, second := stepOf(t, 1, put("2000")), stepOf(t, 2, fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "2001", Aliases: []string{"x"}}, &fsmpb.DeviceSetup{Id: "2002"}))

	old := r.Ok(planned(0, first)).ID
	id := r.Ok(planned(0, first)).ID // takes its place
	r.Refused(planned(old, second), "operation", "requestIncompatibleWithObject")
	r.Refused(accept(id, 2, now()), "operation", "requestIncompatibleWithObject") // a step is missing
	r.Ok(planned(id, second))
	r.Ok(take(id, 1))
	if _, ok := r.M.View().Device("pbx", "2000"); ok {
		t.Error("a draft was carried out")
	}
	r.Ok(put("3000"))
	r.Refused(accept(id, 2, now()-1), "operation", "requestIncompatibleWithObject") // made for what isn't any more

	id = r.Ok(planned(0, first, second)).ID
	r.Ok(accept(id, 2, now()))
	r.Ok(accept(id, 2, now())) // proposed again
	r.Refused(put("3001"), "operation", "requestIncompatibleWithObject")
	r.Refused(planned(0), "operation", "requestIncompatibleWithObject")
	r.Ok(take(id, 2)) // not its turn
	r.Ok(take(id, 1))
	r.Ok(take(id, 1))
	r.Connect("ts1", "n").Start(&fsmpb.StartMonitor{Device: "x"}) // a name that 2001 is to have
	r.Ok(take(id, 2))
	v := r.M.View()
	if _, ok := v.Plan(); ok {
		t.Error("the plan is still there")
	}
	r.Ok(accept(id, 2, now())) // proposed again, when all is done
	a, b := fsmtest.DataOf(v).Devices.At(state.DeviceKey("pbx", "2000")), fsmtest.DataOf(v).Devices.At(state.DeviceKey("pbx", "2002"))
	if !a.GetProvisioned() || !b.GetProvisioned() {
		t.Errorf("not carried out: %v, %v", a, b)
	}
	r.Ok(put("3001"))
}

// A switch goes with its clients, a link once nobody drives it.
func TestPlanTakesASwitchOut(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.LevelOperators
	c := r.Connect("ts1", "n")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	unlink := stepOf(t, 1, &fsmpb.Command{Kind: &fsmpb.Command_DeleteLink{DeleteLink: &fsmpb.DeleteLink{Name: "l1"}}})
	out := stepOf(t, 2, &fsmpb.Command{Kind: &fsmpb.Command_DeleteSwitch{DeleteSwitch: &fsmpb.DeleteSwitch{Name: "pbx"}}})
	id := r.Ok(planned(0, unlink, out)).ID
	r.Ok(accept(id, 2, r.M.View().Counters().Provisioned))
	r.Refused(take(id, 1), "operation", "requestIncompatibleWithObject")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "l1", Epoch: r.Link().Epoch, Closed: true}}})
	r.Ok(take(id, 1))
	r.Ok(take(id, 2))
	if v := r.M.View(); fsmtest.DataOf(v).Switches.Len() > 0 || fsmtest.DataOf(v).Sessions.Len() > 0 || fsmtest.DataOf(v).Links.Len() > 0 {
		t.Errorf("%d switches, %d sessions, %d links are left", fsmtest.DataOf(v).Switches.Len(), fsmtest.DataOf(v).Sessions.Len(), fsmtest.DataOf(v).Links.Len())
	}
}
