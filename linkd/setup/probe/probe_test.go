package probe

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/csta/cstaber"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

const file = `switch "pbx" {
  link "a" { address = "192.0.2.1:1040" }
  dn_range {
    from = "1000"
    to   = "1009"
  }
}`

func TestReport(t *testing.T) {
	for name, test := range map[string]struct {
		pbx   cstaface.Options
		deny  switchsim.Fault
		more  string // settings of the switch
		nodes int    // 0: three
		want  []string
		held  [2]int // associations that were held together, and monitors in all; 0: any
	}{
		"generous":        {want: []string{"10 of 10 monitors", "SnapshotDevice yes", "SnapshotCall yes", "linkage IDs yes", "hot standby yes: 3", "relay = true", "edition = 6", `standby = "hot"`}},
		"BER":             {pbx: berSwitch("", false, ""), want: []string{"10 of 10 monitors", "SnapshotCall yes", "ACSE association", `encoding = "ber"`, `framing = "length"`}},
		"HiPath framing":  {pbx: berSwitch("hipath", false, ""), want: []string{"10 of 10 monitors", `framing = "hipath"`, `profile = "hipath-3000"`}},
		"wrong profile":   {pbx: berSwitch("hipath", false, ""), more: `profile = "panasonic-kx"`, want: []string{`profile = "hipath-3000"`}},
		"cold standby":    {more: "standby = \"cold\"\nlink \"b\" { address = \"192.0.2.2:1040\" }", held: [2]int{1, 10}, want: []string{"link b 192.0.2.2:1040: status normal", `standby = "cold"`}},
		"one node":        {nodes: 1, want: []string{"hot standby not tried, because a single node", `standby = "hot"`}},
		"warm standby":    {more: `standby = "warm"`, held: [2]int{3, 11}, want: []string{"hot standby not tried", `standby = "warm"`}},
		"spare":           {more: `link "b" { address = "192.0.2.2:1040" }`, held: [2]int{4, 40}, want: []string{"spares = 1"}},
		"no framing":      {pbx: berSwitch("none", true, ""), want: []string{"10 of 10 monitors", `framing = "none"`}},
		"BER with login":  {pbx: berSwitch("", false, "cti"), want: []string{"No link can be used", `set encoding = "ber"`}},
		"refused version": {more: "association = \"explicit\"\nprotocol_version = \"urn:example:priv5\"", want: []string{"No link can be used", "protocol_version"}},
		"no linkage":      {pbx: cstaface.Options{NoLinkage: true}, want: []string{"linkage IDs no"}},
		"one association": {pbx: cstaface.Options{MaxAssociations: 1}, want: []string{`standby = "cold"`}},
		"older edition":   {pbx: cstaface.Options{Edition: 4}, want: []string{"10 of 10 monitors", "edition = 4"}},
		"few monitors":    {pbx: cstaface.Options{MaxMonitors: 4}, want: []string{"4 of 10 monitors; first refusal: 1004"}},
		"no snapshots":    {deny: switchsim.Fault{Kind: "deny", Services: []string{"SnapshotDevice"}, Error: "operation/serviceNotSupported"}, want: []string{"SnapshotDevice no (operation/serviceNotSupported)"}},
		"no monitors":     {deny: switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}}, want: []string{"No link can be used"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				shared, err := config.ParseShared("pbx.hcl", []byte(strings.Replace(file, "{", "{\n"+test.more, 1)))
				if err != nil {
					t.Fatal(err)
				}
				port := grouptest.NewPipes()
				test.pbx.Links = []net.Listener{port}
				pbx, err := switchsim.New(switchsim.Options{Seed: 1, Agents: 10, Rate: 2, CSTA: test.pbx})
				if err != nil {
					t.Fatal(err)
				}
				go func() { _ = pbx.Run(t.Context()) }()
				if test.deny.Kind != "" {
					if err := pbx.Break(test.deny); err != nil {
						t.Fatal(err)
					}
				}
				time.Sleep(time.Minute)
				report := Run(t.Context(), Options{
					Switch: &shared.Switches[0], Nodes: cmp.Or(test.nodes, 3), Listen: 10 * time.Second,
					Dial: func(context.Context, string) (net.Conn, error) { return port.Dial("192.0.2.9"), nil },
				}).String()
				for _, want := range test.want {
					if !strings.Contains(strings.Join(strings.Fields(report), " "), want) {
						t.Errorf("the report lacks %q:\n%s", want, report)
					}
				}
				done, associations := make(map[string]int), make(map[int]bool)
				for _, r := range pbx.Requests() {
					if done["MonitorStop"] == 0 { // a link that is tried afterwards may close before its first request
						associations[r.Association] = true
					}
					if r.Result == "ok" {
						done[r.Service]++
					}
					harmless := []string{"System", "RequestSystemStatus", "MonitorStart", "MonitorStop", "Snapshot", "Get", "ApplicationSession"}
					if !slices.ContainsFunc(harmless, func(name string) bool { return strings.Contains(r.Service, name) }) {
						t.Errorf("the probe sent %s", r.Service)
					}
				}
				if done["MonitorStop"] != done["MonitorStart"] || test.held[0] != 0 && test.held != [2]int{len(associations), done["MonitorStart"]} {
					t.Errorf("%d associations sent %v", len(associations), done)
				}
			})
		})
	}
}

// berSwitch speaks BER. With a user, it requires a login.
func berSwitch(framing cstaber.Framing, numbers bool, user string) cstaface.Options {
	return cstaface.Options{Wrap: func(conn net.Conn) net.Conn {
		return cstaber.Accept(conn, &cstaber.Endpoint{Framing: framing, DeviceNumbers: numbers}, user, user)
	}}
}
