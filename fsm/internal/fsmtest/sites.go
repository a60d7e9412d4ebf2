package fsmtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func (r *Stand) dn(id string) (string, fsmpb.ServiceState) {
	d, _ := r.M.View().Device("pbx", id)
	return d.GetSignedOnAt(), d.GetService()
}

func (r *Stand) Expect(what, dn, site string, service fsmpb.ServiceState) {
	r.T.Helper()
	if s, is := r.dn(dn); s != site || is != service {
		r.T.Errorf("%s: %s is %v at %q, want %v at %q", what, dn, is, s, service, site)
	}
}

func (r *Stand) Answered(dn string) {
	r.Monitored(dn)
	r.Verify(dn)
	r.In(func(t *machine.Layers) { t.Monitors.AnswerPending(t.Txn.Devices.At(state.DeviceKey("pbx", dn)), false) })
}

// sites is a stand with three sites, each with a node of its own.
func NewSites(t *testing.T, devices ...*fsmpb.DeviceSetup) *Stand {
	r := NewStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelSites })
	for _, site := range []string{"east", "west", "north"} {
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n-" + site, Site: site}}}})
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: devices}}})
	r.Take()
	return r
}

func Phone(id string) *fsmpb.DeviceSetup {
	return &fsmpb.DeviceSetup{Id: id, ServiceFrom: fsmpb.ServiceFrom_FROM_REGISTER}
}

// Register has a phone register at a site, or end that with a life of 0.
func (r *Stand) Register(dn, by, site string, life int64) {
	r.T.Helper()
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_SignOns{SignOns: &fsmpb.SignOns{Items: []*fsmpb.SignOns_Item{
		{Switch: "pbx", Device: dn, By: by, Site: site, LifeMs: life, From: fsmpb.ServiceFrom_FROM_REGISTER}}}}})
}

func (r *Stand) Reaches(lost, back []string) {
	r.T.Helper()
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: r.Term, Lost: lost, Back: back}}})
	r.Expire()
}

// WantDN compares what a DN is and what was told of it since.
func (r *Stand) WantDN(dn, site string, service fsmpb.ServiceState, told ...string) {
	r.T.Helper()
	d, _ := r.M.View().Device("pbx", dn)
	if d.GetSignedOnAt() != site || d.GetService() != service {
		r.T.Errorf("%s is %v at %q, want %v at %q", dn, d.GetService(), d.GetSignedOnAt(), service, site)
	}
	var got []string
	for _, x := range r.Take() {
		if f := x.GetFeature(); f != nil && f.Device == dn {
			got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s %s", Words(f.Type.String()), f.Site, f.Left)))
		}
	}
	if g, w := strings.Join(got, ", "), strings.Join(told, ", "); g != w {
		r.T.Errorf("%s: told %q, want %q", dn, g, w)
	}
}

const (
	In  = fsmpb.ServiceState_IN_SERVICE
	Out = fsmpb.ServiceState_SERVICE_OUT
)

const Noon = int64(1_767_225_600+12*3600) * state.Second // on the day from which islands count their seconds

// NewIslands is a stand with the sites east, west and north, and a switch that n-west serves alone.
func NewIslands(t *testing.T) *Stand {
	r := NewSites(t, Phone("2000"), Phone("2001"), Phone("2002"))
	r.Now = Noon
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta", Site: "west", Island: "n-west"}}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "far", Protocol: "csta", Site: "east"}}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "f1", Switch: "far"}}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "far", Devices: []*fsmpb.DeviceSetup{{Id: "5000"}}}}})
	r.Take()
	return r
}

// CutOff begins the island of a node with what it has.
func (r *Stand) CutOff(node string, behind bool) *Stand {
	r.T.Helper()
	i := &Stand{T: r.T, M: CheckRestored(r.T, r.M), Term: r.Term, Now: r.Now, Quick: r.Quick}
	i.Index = fsm.IslandIndex(r.M.View(), node, r.Now) - 1
	i.Ok(&fsmpb.Command{Kind: &fsmpb.Command_BeginIsland{BeginIsland: &fsmpb.BeginIsland{Node: node, Behind: behind}}})
	i.Expire()
	i.Seen = i.M.View().Feed().Last()
	return i
}

// Heal gives the cluster what an island has. The state after each entry is checked, and that nobody
// takes the switch meanwhile.
func (r *Stand) Heal(i *Stand) {
	r.T.Helper()
	for _, c := range i.M.View().Homeward(r.M.View()) {
		r.Ok(c)
		r.Ok(c) // proposed again
	}
	for !r.M.View().Home("n-west", i.Index) {
		r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "l1", Node: "n-east", Term: r.Term}}},
			"operation", "requestIncompatibleWithObject")
		for _, d := range fsm.Due(r.M.View(), r.Now) {
			r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
		}
	}
	if n := DataOf(r.M.View()).IslandParts.Len(); n > 0 {
		r.T.Errorf("%d parts are left", n)
	}
}

func (r *Stand) WantCalls(ids ...uint64) {
	r.T.Helper()
	var got []uint64
	for c := range r.M.View().Calls() {
		got = append(got, c.Id)
	}
	if !slices.Equal(got, ids) {
		r.T.Errorf("calls %v, want %v", got, ids)
	}
	for d := range r.M.View().Devices("") {
		if want := Data(r.M).CallsWith(d.Switch, d.Id); !slices.Equal(d.Calls, want) {
			r.T.Errorf("device %s lists calls %v and has a part in %v", d.Id, d.Calls, want)
		}
	}
}

func (r *Stand) Node(id, boot string) {
	r.T.Helper()
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: id, BootId: boot, Level: fsm.MaxLevel}}}})
}
