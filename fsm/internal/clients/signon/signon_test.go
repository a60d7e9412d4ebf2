package signon_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestADNIsWhereItsPhoneRegisteredLast(t *testing.T) {
	r := fsmtest.NewSites(t, fsmtest.Phone("2000"))
	r.WantDN("2000", "", fsmtest.Out)
	r.Register("2000", "a", "east", state.Hour)
	r.WantDN("2000", "east", fsmtest.In, "backinservice east")
	r.Register("2000", "b", "west", 2*state.Hour)
	r.WantDN("2000", "west", fsmtest.In, "backinservice west east")
	r.Register("2000", "a", "east", state.Hour) // a refresh: the DN doesn't move to and fro
	r.WantDN("2000", "west", fsmtest.In)
	r.Register("2000", "b", "west", 0)
	r.WantDN("2000", "east", fsmtest.In, "backinservice east west")
	r.Wait(state.Hour - 1)
	r.WantDN("2000", "east", fsmtest.In)
	r.Wait(1)
	r.WantDN("2000", "", fsmtest.Out, "outofservice east")
}

func TestWhoseWordCountsForService(t *testing.T) {
	r := fsmtest.NewSites(t, fsmtest.Phone("2000"), &fsmpb.DeviceSetup{Id: "2001", ServiceFrom: fsmpb.ServiceFrom_FROM_CLIENT})
	for _, dn := range []string{"1000", "2001", "9999"} {
		r.Register(dn, "a", "east", state.Hour)
	}
	if v := r.M.View(); fsmtest.DataOf(v).SignOns.Len() != 0 {
		t.Errorf("%d phones registered for DNs that take their service from elsewhere", fsmtest.DataOf(v).SignOns.Len())
	}
	r.Register("2000", "a", "east", state.Hour)
	r.WantDN("2000", "east", fsmtest.In, "backinservice east")
	r.Ok(fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "2000"}))
	r.WantDN("2000", "", fsmpb.ServiceState_SERVICE_UNKNOWN)
	if v := r.M.View(); fsmtest.DataOf(v).SignOns.Len() != 0 || fsmtest.DataOf(v).DevicesBySite.Len() != 0 {
		t.Error("a sign-on outlived its meaning")
	}
}

func TestTheOldestOfTooManySignOnsGoes(t *testing.T) {
	r := fsmtest.NewSites(t, fsmtest.Phone("2000"))
	for i := range signon.MaxSignOns + 3 {
		r.Register("2000", fmt.Sprint("phone ", i), "east", state.Hour)
	}
	if n := fsmtest.DataOf(r.M.View()).SignOns.Len(); n != signon.MaxSignOns {
		t.Errorf("%d sign-ons of one DN", n)
	}
}

// A site that can't be reached takes its DNs out of service, 256 in an entry; one node of
// several takes none.
func TestASiteIsCutOff(t *testing.T) {
	const many = 2*state.BatchLimit + 10
	var all []*fsmpb.DeviceSetup
	for i := range many {
		all = append(all, fsmtest.Phone(fmt.Sprint(30000+i)))
	}
	r := fsmtest.NewSites(t, append(all, fsmtest.Phone("2000"))...)
	r.Quick = true
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n-west2", Site: "west"}}}})
	for _, d := range all {
		r.Register(d.Id, "a", "west", state.Hour)
	}
	r.Register("2000", "a", "east", state.Hour)
	r.Take()

	served := func() (n int) {
		for d := range r.M.View().Devices("pbx") {
			if d.Service == fsmtest.In {
				n++
			}
		}
		return n
	}
	r.Reaches([]string{"n-west"}, nil)
	if n := served(); n != many+1 {
		t.Errorf("one dead node of two: %d of %d DNs are left", n, many+1)
	}
	before := r.Index
	r.Reaches([]string{"n-west2"}, nil)
	if n := served(); n != 1 || r.Index-before != 4 {
		t.Errorf("a site that is gone: %d DNs are left after %d entries", n, r.Index-before)
	}
	r.WantDN("30000", "west", fsmtest.Out, "outofservice west")
	r.Register("30001", "b", "east", state.Hour) // the phone finds another site
	r.WantDN("30001", "east", fsmtest.In, "backinservice east")
	r.Reaches(nil, []string{"n-west"})
	if n := served(); n != many+1 {
		t.Errorf("the site is back: %d of %d DNs", n, many+1)
	}
	r.WantDN("30001", "east", fsmtest.In)
	r.Quick = false
	r.Check()
}

func TestOnlyThePresentLeaderSaysWhomItReaches(t *testing.T) {
	r := fsmtest.NewSites(t)
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: r.Term + 1, Lost: []string{"n-west"}}}}, "operation", "requestIncompatibleWithObject")
	if r.M.View().CutOff("west") {
		t.Error("the leader of another term was obeyed")
	}
}

// desktop is a client whose monitors put DNs into service.
func desktop(r *fsmtest.Stand, nonce, site string) *fsmtest.Client {
	r.T.Helper()
	id := r.Open(&fsmpb.OpenSession{Identity: "client:desktop", Edition: 4, Attach: &fsmpb.AttachSession{Node: "n-" + site, Nonce: nonce}})
	s, _ := r.M.View().Session(id)
	return &fsmtest.Client{R: r, Session: id, Attachment: s.Attachment}
}

func TestADesktopSignsOn(t *testing.T) {
	dn := &fsmpb.DeviceSetup{Id: "2000", ServiceFrom: fsmpb.ServiceFrom_FROM_CLIENT, OwnerClients: []string{"desktop"}}
	r := fsmtest.NewSites(t, dn)
	tserver := r.Connect("client:tserver1", "t")
	tserver.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Monitored("2000")
	r.Verify("2000")
	r.In(func(t *machine.Layers) {
		t.Monitors.AnswerPending(t.Txn.Devices.At(state.DeviceKey("pbx", "2000")), false)
	})
	r.WantDN("2000", "", fsmtest.Out) // a T-Server monitors every DN, which says nothing

	c := desktop(r, "d1", "west")
	c.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.WantDN("2000", "west", fsmtest.In, "backinservice west")

	t.Log("its connection is lost, and it comes back in time, at another site")
	c.Leaves()
	r.Wait(signon.Grace - 1)
	r.WantDN("2000", "west", fsmtest.In)
	c = desktop(r, "d2", "east")
	c.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Wait(signon.Grace)
	r.WantDN("2000", "east", fsmtest.In, "backinservice east west")

	t.Log("it is lost for good")
	c.Leaves()
	r.Wait(signon.Grace)
	r.WantDN("2000", "", fsmtest.Out, "outofservice east")

	t.Log("it signs off")
	c = desktop(r, "d3", "east")
	x := c.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Take()
	c.Stop(x)
	r.WantDN("2000", "", fsmtest.Out, "outofservice east")
}

// A server that stands for 300 desktops is lost with its node: the others hear of it in time.
func TestADesktopServerIsLostWithItsNode(t *testing.T) {
	var all []*fsmpb.DeviceSetup
	for i := range state.BatchLimit + 50 {
		all = append(all, &fsmpb.DeviceSetup{Id: fmt.Sprint(30000 + i), ServiceFrom: fsmpb.ServiceFrom_FROM_CLIENT, OwnerClients: []string{"desktop"}})
	}
	r := fsmtest.NewSites(t, all...)
	r.Quick = true
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n-west2", Site: "west"}}}})
	c := desktop(r, "d1", "west")
	for _, d := range all {
		c.Start(&fsmpb.StartMonitor{Device: d.Id})
		r.Monitored(d.Id)
		r.Verify(d.Id)
		r.In(func(t *machine.Layers) {
			t.Monitors.AnswerPending(t.Txn.Devices.At(state.DeviceKey("pbx", d.Id)), false)
		})
	}
	r.Take()
	r.WantDN("30000", "west", fsmtest.In)
	r.Reaches([]string{"n-west"}, nil)
	r.Wait(signon.Grace - 1)
	r.WantDN("30000", "west", fsmtest.In)
	r.Wait(1)
	for _, d := range all {
		if d, _ := r.M.View().Device("pbx", d.Id); d.Service != fsmtest.Out {
			t.Fatalf("%s is %v though its client is gone", d.Id, d.Service)
		}
	}
	r.Quick = false
	r.Check()
}

func TestACallBelongsToItsSites(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "Q")
	r.Raise(state.LevelSites)
	for d, site := range map[string]string{"A": "west", "Q": "east", "B": "west"} {
		r.Change(d, func(d *fsmpb.Device) { d.Site = site })
	}
	r.Change("Q", func(d *fsmpb.Device) { d.Kind = fsmpb.DeviceKind_ACD })
	r.Say(`Q: Queued 1/Q calling=0301 called=Q`)
	r.Say(`Q: Diverted 1/Q calling=0301 called=Q last=Q to=A
		A: Delivered 1/A calling=0301 called=Q last=Q`)
	var sites []string
	for _, x := range r.Seen() {
		if c := x.GetCall(); c != nil {
			sites = append(sites, fsmtest.Words(c.Type.String())+" "+strings.Join(c.Sites, "+"))
		}
	}
	if got, want := strings.Join(sites, ", "), "queued east, diverted east, delivered east+west"; got != want {
		t.Errorf("events belong to %q, want %q", got, want)
	}
	for c := range r.M.View().Calls() {
		if got := strings.Join(r.M.View().SitesOf(c), "+"); got != "east+west" {
			t.Errorf("call %d belongs to %q", c.Id, got)
		}
	}
}

func TestASitesOnlyNodeIsReplaced(t *testing.T) {
	r := fsmtest.NewSites(t, fsmtest.Phone("2000"))
	r.Register("2000", "a", "west", state.Hour)
	r.WantDN("2000", "west", fsmtest.In, "backinservice west")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DeleteNode{DeleteNode: &fsmpb.DeleteNode{Id: "n-west"}}})
	r.Expire()
	r.WantDN("2000", "west", fsmtest.Out, "outofservice west")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n-west", Site: "west", BootId: "new"}}}})
	r.Expire()
	r.Register("2000", "a", "west", state.Hour) // the phone refreshes
	r.Expire()
	t.Log("cut off:", r.M.View().CutOff("west"))
	r.WantDN("2000", "west", fsmtest.In, "backinservice west")
}

// cut off first, removed as lost, and replaced
func TestASitesDeadNodeIsReplaced(t *testing.T) {
	r := fsmtest.NewSites(t, fsmtest.Phone("2000"))
	r.Register("2000", "a", "west", state.Hour)
	r.Reaches([]string{"n-west"}, nil)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DeleteNode{DeleteNode: &fsmpb.DeleteNode{Id: "n-west"}}})
	r.Expire()
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n-west", Site: "west", BootId: "new"}}}})
	r.Expire()
	r.Register("2000", "a", "west", state.Hour)
	r.Take()
	r.WantDN("2000", "west", fsmtest.In)
}

// Somebody corrects the name of a site: who signed on there stays in service.
func TestASiteIsRenamed(t *testing.T) {
	r := fsmtest.NewSites(t, fsmtest.Phone("2000"))
	r.Register("2000", "a", "north", state.Hour)
	r.Take()
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n-north", Site: "oslo"}}}})
	r.Expire()
	if d, _ := r.M.View().Device("pbx", "2000"); d.SignedOnAt != "oslo" || d.Service != fsmtest.In {
		t.Errorf("2000 is %v at %q", d.Service, d.SignedOnAt)
	}
}

func TestAnIslandNeedsItsNode(t *testing.T) {
	r := fsmtest.NewSites(t)
	put := func(node string) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta", Island: node}}}}
	}
	r.Refused(put("n9"), "operation", "objectNotKnown")
	r.Ok(put("n-west"))
}
