package setup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/config"
)

const (
	islandHosts   = "east=192.0.2.1,west=192.0.2.2,north=192.0.2.3"
	islandServers = "east=192.0.2.50,west=192.0.2.51"
)

func TestEachSiteGetsItsOwnSwitch(t *testing.T) {
	t.Setenv(config.PasswordVariable(switchName), "secret")
	for name, c := range map[string]struct {
		hosts string
		seed  Seed
		want  []string // name, site, island, links, DNs
	}{
		"discovered": {seed: Seed{Asterisk: islandServers, Probe: new(true)}, want: []string{"east east n1 1 3", "west west n2 1 5"}},
		"named DNs": {seed: Seed{FreeSWITCH: islandServers, Domain: "acme.example", DNs: "east=1000-1009,west=2000", Queues: "7000"},
			want: []string{"east east n1 1 11", "west west n2 1 2"}},
		"two links": {seed: Seed{CSTA: "east=192.0.2.50:1040,west=192.0.2.51:1040,east=192.0.2.52:1040"}, want: []string{"east east n1 2 0", "west west n2 1 0"}},
		"majority":  {hosts: "east=192.0.2.1,west=192.0.2.2,east=192.0.2.3", seed: Seed{Asterisk: islandServers}, want: []string{"east east  1 0", "west west n2 1 0"}},
	} {
		h := newHost(t)
		c.seed.Island, c.seed.Clients = true, "192.0.2.11"
		synctest.Test(t, func(t *testing.T) {
			h.dial = dialPorts(map[string]*grouptest.Pipes{"192.0.2.50:5038": simulateAsteriskPort(t, 2), "192.0.2.51:5038": simulateAsteriskPort(t, 4)})
			h.must(Options{Hosts: cmp.Or(c.hosts, islandHosts), Seed: c.seed})
		})
		file := h.load("holdline/n3/linkd.hcl")
		var got []string
		for _, sw := range file.Switches {
			got = append(got, fmt.Sprintf("%s %s %s %d %d", sw.Name, sw.Site, sw.Island, len(sw.Links), len(sw.InOrder())))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the switches are %q, want %q", name, got, c.want)
		}
		contains(t, h.files()["holdline/n3/linkd.hcl"], `"csta-west" { address = ":1050" switch = "west"`)
		contains(t, h.out.String(), "at west connect to 192.0.2.2:1050.", "While n2 is down")
		h.lacks("--edges")
	}
}

func TestImpossibleIslandsAreRejected(t *testing.T) {
	for want, o := range map[string]Options{
		"write SITE=192.0.2.50:5038":   {Seed: Seed{Asterisk: twoServers}},
		"a voter at site wset":         {Seed: Seed{Asterisk: "wset=192.0.2.50"}},
		"cannot have separate servers": {Seed: Seed{Asterisk: islandServers + ",west=192.0.2.52"}},
		"listed for two sites":         {Seed: Seed{CSTA: "east=192.0.2.50:1040,west=192.0.2.50:1040"}},
		"--island applies only":        {Seed: Seed{BroadWorks: islandServers}},
		`"north=1000" in --dns`:        {Seed: Seed{Asterisk: islandServers, DNs: "north=1000"}},
		"omit --edges":                 {Edges: "east=192.0.2.11", Seed: Seed{Asterisk: islandServers}},
		"a single node":                {Hosts: "east=192.0.2.1", Seed: Seed{Asterisk: islandServers}},
		"all voters are at site east":  {Hosts: threeHosts, Site: "east", Seed: Seed{Asterisk: islandServers}},
		"only a witness":               {Hosts: "east=192.0.2.1,north=192.0.2.2", Witness: "west=192.0.2.3", Seed: Seed{Asterisk: islandServers}},
	} {
		h := newHost(t)
		o.Island, o.Hosts = true, cmp.Or(o.Hosts, islandHosts)
		err := h.run(o)
		if !errors.Is(err, ErrInput) || exists("holdline") {
			t.Fatalf("%s: error %v, want one about the input, and no files", want, err)
		}
		contains(t, err.Error(), want)
	}
}
