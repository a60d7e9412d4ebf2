package cstaserver

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
)

// registered has a phone register at a site, for an hour.
func (cl *cluster) registered(dn, site string) {
	cl.T.Helper()
	cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_SignOns{SignOns: &fsmpb.SignOns{Items: []*fsmpb.SignOns_Item{
		{Switch: testSwitch, Device: dn, By: "phone at " + site, Site: site, LifeMs: 3_600_000, From: fsmpb.ServiceFrom_FROM_REGISTER}}}}})
}

// names are the events' names and devices.
func (s story) names() string {
	var all []string
	for _, line := range s {
		f := strings.Fields(line)
		all = append(all, strings.TrimSuffix(f[0], "Event")+" "+f[len(f)-1])
	}
	return strings.Join(all, ", ")
}

// A client of a site and one of the whole cluster monitor the same two phones, one at each
// of two sites, while a call goes from one to the other, and a phone moves.
func TestScopes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "2000", "2001")
		for _, site := range []string{"east", "west"} {
			cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n-" + site, Site: site, Level: 7}}}})
		}
		var phones []*fsmpb.DeviceSetup
		for _, dn := range []string{"1000", "2000", "2001"} {
			phones = append(phones, &fsmpb.DeviceSetup{Id: dn, ServiceFrom: fsmpb.ServiceFrom_FROM_REGISTER})
		}
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: testSwitch, Devices: phones}}})
		for dn, site := range map[string]string{"1000": "east", "2000": "west", "2001": "west"} {
			cl.registered(dn, site)
		}
		atEast, everywhere := start(t, cl, Options{Scope: clients.LocalScope}), start(t, cl, Options{})
		local, whole := atEast.clientAt(tserver1, 4), everywhere.clientAt(tserver2, 4)
		for _, dn := range []string{"1000", "2000", "2001"} {
			atEast.monitored(local, dn)
			everywhere.monitored(whole, dn)
			if got, want := local.hear().names(), map[string]string{"1000": "", "2000": "OutOfService 2000", "2001": "OutOfService 2001"}[dn]; got != want {
				t.Errorf("the local client began to monitor %s and heard %q, want %q", dn, got, want)
			}
		}
		hear := func(what, here, all string) {
			t.Helper()
			synctest.Wait()
			for scope, x := range map[string]struct {
				c    *client
				want string
			}{"local": {local, here}, "cluster": {whole, all}} {
				if d := cmp.Diff(x.want, x.c.hear().names()); d != "" {
					t.Errorf("%s: the client of scope %s heard (-want +got):\n%s", what, scope, d)
				}
			}
		}
		hear("nothing happens", "", "")
		cl.delivered("7", "2001", "2000", "2000", fsmpb.ConnectionState_ALERTING)
		cl.cleared("7", "2000", "2000", fsmpb.ConnectionState_NULL)
		cl.cleared("7", "2001", "2001", fsmpb.ConnectionState_NULL)
		hear("a call of the other site", "", "Originated 2001, Delivered 2000, Delivered 2000, ConnectionCleared 2000, ConnectionCleared 2000, ConnectionCleared 2001")

		cl.delivered("8", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
		hear("a call between the sites", "Delivered 1000, Delivered 1000", "Originated 2000, Delivered 1000, Delivered 1000")

		cl.registered("2000", "east")
		hear("a phone comes", "BackInService 2000", "")
		cl.registered("1000", "west")
		hear("a phone goes", "OutOfService 1000", "")
		local.send("0009", "<MakeCall><callingDevice>1000</callingDevice><calledDirectoryNumber>2000</calledDirectoryNumber></MakeCall>")
		local.expect("0009 <CSTAErrorCode><operation>privilegeViolationCallingDevice</operation></CSTAErrorCode>")
	})
}
