package signon_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

const (
	in  = fsmtest.In
	out = fsmtest.Out

	eastContact = "pbx sip:2000@east"
	westContact = "pbx sip:2000@west"
)

// phones has the sites east, west and north, and the DN 2000 of a registered phone.
type phones struct{ *fsmtest.Stand }

func newPhones(t *testing.T, level uint32) phones {
	r := phones{fsmtest.NewSites(t, fsmtest.Phone("2000"))}
	r.raise(level)
	return r
}

func (r phones) raise(level uint32) { r.In(func(t *machine.Layers) { t.Txn.Level = level }) }

func linkedSites(term uint64, sw string, sites ...string) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_LinkedSites{LinkedSites: &fsmpb.LinkedSites{Term: term, Switch: sw, Sites: sites}}}
}

func (r phones) linked(sites ...string) {
	r.Ok(linkedSites(r.Term, "pbx", sites...))
	r.Expire()
}

func (r phones) lose(node string)   { r.Reaches([]string{node}, nil) }
func (r phones) regain(node string) { r.Reaches(nil, []string{node}) }

// proxy registers a contact of 2000 through a node at east.
func (r phones) proxy(contact, node string) {
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_SignOns{SignOns: &fsmpb.SignOns{Items: []*fsmpb.SignOns_Item{
		{Switch: "pbx", Device: "2000", By: contact, Site: "east", Node: node, LifeMs: state.Hour, From: fsmpb.ServiceFrom_FROM_REGISTER},
	}}}})
}

func (r phones) wantRoutable(dn string, want bool) {
	r.T.Helper()
	if d, _ := r.M.View().Device("pbx", dn); fsm.Routable(r.M.View(), d) != want {
		r.T.Errorf("%s is routable: %t, want %t", dn, !want, want)
	}
}

func TestThirdPartyRegistrationNeedsANodeOrALinkAtItsSite(t *testing.T) {
	for _, site := range []string{"east", state.AnySite} {
		r := newPhones(t, state.LevelReachableSignOns)
		r.linked(site, "west")
		r.Register("2000", eastContact, "east", state.Hour)
		r.Take()
		r.lose("n-east")
		r.WantDN("2000", "east", in)
		r.wantRoutable("2000", true)
		r.linked("west")
		r.WantDN("2000", "east", out, "outofservice east")
		r.wantRoutable("2000", false)
		r.linked(site)
		r.WantDN("2000", "east", in, "backinservice east")
		r.regain("n-east")
		r.linked()
		r.WantDN("2000", "east", in)
	}
}

func TestProxiedRegistrationNeedsItsNode(t *testing.T) {
	r := newPhones(t, state.LevelReachableSignOns)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n-east2", Site: "east"}}}})
	r.linked("east")
	r.proxy("sip:2000@phone", "n-east")
	r.Take()
	r.lose("n-east")
	r.WantDN("2000", "east", out, "outofservice east")
	r.regain("n-east")
	r.WantDN("2000", "east", in, "backinservice east")
	r.lose("n-east")
	r.proxy("sip:2000@phone", "n-east2")
	r.WantDN("2000", "east", in, "outofservice east", "backinservice east")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DeleteNode{DeleteNode: &fsmpb.DeleteNode{Id: "n-east2"}}})
	r.Expire()
	r.WantDN("2000", "east", out, "outofservice east")
}

func TestNewestRegistrationThatCountsOwnsTheDN(t *testing.T) {
	for name, contact := range map[string]string{"two contacts": eastContact, "one contact": westContact} {
		t.Run(name, func(t *testing.T) {
			r := newPhones(t, state.LevelReachableSignOns)
			r.Register("2000", westContact, "west", state.Minute)
			r.Register("2000", contact, "east", state.Hour)
			r.Take()
			r.lose("n-east")
			r.WantDN("2000", "west", in, "backinservice west east")
			r.regain("n-east")
			r.WantDN("2000", "east", in, "backinservice east west")
			r.lose("n-east")
			r.Take()
			r.Wait(state.Minute)
			r.WantDN("2000", "east", out, "outofservice west")
			r.regain("n-east")
			r.WantDN("2000", "east", in, "backinservice east")
			r.Wait(state.Hour - state.Minute)
			r.WantDN("2000", "", out, "outofservice east")
		})
	}
}

func TestUnregisterEndsOnlyItsOwnContact(t *testing.T) {
	r := newPhones(t, state.LevelReachableSignOns)
	r.Register("2000", westContact, "west", state.Hour)
	r.Register("2000", eastContact, "east", state.Hour)
	r.lose("n-east")
	r.Take()
	r.Register("2000", eastContact, "north", 0)
	r.WantDN("2000", "west", in)
	r.regain("n-east")
	r.WantDN("2000", "west", in)
	r.Register("2000", westContact, "north", state.Hour)
	r.Register("2000", westContact, "east", 0)
	r.WantDN("2000", "", out, "backinservice north west", "outofservice north")
}

func TestRegistrationsOfAnEarlierLevelFollowTheNewRules(t *testing.T) {
	r := newPhones(t, state.LevelReachableSignOns-1)
	r.Refused(linkedSites(r.Term, "pbx", "east"), "operation", "requestIncompatibleWithObject")
	r.Register("2000", westContact, "west", state.Hour)
	r.proxy("sip:2000@phone", "n-north") // that level does not store the node
	r.lose("n-east")
	r.Expect("before the upgrade", "2000", "east", out)
	r.raise(state.LevelReachableSignOns)
	r.linked("east", "west")
	r.Expect("after the upgrade", "2000", "west", in)
	r.lose("n-west")
	r.Expect("with only west's link", "2000", "west", in)
	r.regain("n-east")
	r.Expect("with east's node", "2000", "east", in)
}

func TestLinksDoNotCountAcrossAnIslandsPartition(t *testing.T) {
	r := phones{fsmtest.NewIslands(t)}
	r.raise(state.LevelReachableSignOns)
	r.linked(state.AnySite)
	r.Register("2000", westContact, "west", state.Hour)
	r.Register("2001", eastContact, "east", state.Hour)
	r.Register("2002", westContact, "west", state.Hour)
	r.Register("2002", eastContact, "east", state.Hour)
	island := r.CutOff("n-west", false)
	r.lose("n-west")
	r.Expect("cluster", "2000", "west", out)
	r.Expect("cluster", "2002", "east", in)
	island.Expect("island", "2001", "east", out)
	island.Expect("island", "2002", "west", in)
	r.regain("n-west")
	r.Heal(island)
	r.Expect("healed", "2000", "west", in)
	r.Expect("healed", "2002", "east", in)
}

func TestLostNodeUpdatesAllDNsInBatches(t *testing.T) {
	r := newPhones(t, state.LevelReachableSignOns)
	r.Quick = true
	var devices []*fsmpb.DeviceSetup
	for i := range state.BatchLimit + 10 {
		devices = append(devices, fsmtest.Phone(fmt.Sprint(30000+i)))
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: devices}}})
	for _, d := range devices {
		r.Register(d.Id, eastContact, "east", state.Hour)
	}
	r.Take()
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: r.Term, Lost: []string{"n-east"}}}})
	for _, want := range []int{state.BatchLimit, 10, 0} {
		r.Due()
		if got := len(r.Take()); got != want {
			t.Errorf("an entry took %d DNs out of service, want %d", got, want)
		}
	}
}

func TestDNOfTheSwitchStaysRoutableWhileItsSiteHasALink(t *testing.T) {
	r := phones{fsmtest.NewSites(t, &fsmpb.DeviceSetup{Id: "3000", Site: "east"})}
	r.raise(state.LevelReachableSignOns)
	r.linked("east", "west")
	r.lose("n-east")
	r.wantRoutable("3000", true)
	r.linked("west")
	r.wantRoutable("3000", false)
}

func TestLinkedSitesOfAnotherTermOrSwitchAreRefused(t *testing.T) {
	r := newPhones(t, state.LevelReachableSignOns)
	r.Refused(linkedSites(r.Term+1, "pbx", "east"), "operation", "requestIncompatibleWithObject")
	r.Refused(linkedSites(r.Term, "other", "east"), "operation", "objectNotKnown")
}
