package setup

import (
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/fixture"
)

const (
	siteHosts = "east=10.1.0.1,west=10.2.0.1,north=10.3.0.1"
	tservers  = "primary=10.1.0.11,backup=10.2.0.11"
)

var tserverSeed = Seed{CSTA: "10.1.0.5:1040", DNs: "1000", Clients: tservers}

// configurations returns the files of a run without their random secrets.
func configurations(t *testing.T, o Options, answers ...string) (files map[string]string, output string) {
	h := newHost(t)
	if answers != nil {
		h.answer(answers...)
	}
	h.must(o)
	files = h.files()
	maps.DeleteFunc(files, func(path, _ string) bool { return strings.HasSuffix(path, secretName) })
	return files, h.out.String()
}

func TestAnswersAboutClientHostsEqualTheirFlags(t *testing.T) {
	interview := []string{"Nodes", siteHosts, "Edges", "", "Switch", "csta", "address", tserverSeed.CSTA, "TLS", "", "User", "",
		"clients", tservers, "protocols", "", "phones", "1000", "queues", "", "Probe", "n"}
	for name, tc := range map[string]struct {
		answers                []string
		edges, haproxy, output string
	}{
		"defaults": {
			[]string{"10.1.0.11 (primary) run Linux", "", "[east]", "", "Linux", "", "[west]", ""},
			"east=10.1.0.11,west=10.2.0.11", "", "backup: 10.2.0.11:1040, the edge on its host"},
		"corrected mistakes": {
			[]string{"Linux", "maybe", "Linux", "y", "Site", "a,b", "Site", "south", "Linux", "n", "HAProxy", "10.2.0.1", "HAProxy", ""},
			"south=10.1.0.11", "10.2.0.11", "backup: only 10.2.0.11:1040, HAProxy on its host"},
		"shared proxy": {
			[]string{"Linux", "n", "HAProxy", "10.1.0.9", "Linux", "n", "HAProxy", "10.1.0.9"},
			"", "10.1.0.9", "connect to HAProxy at 10.1.0.9:1040."},
		"skipped":      {[]string{"Linux", "y", "Site", "", "Linux", "skip"}, "east=10.1.0.11", "", "Protect backup with"},
		"end of input": {nil, "", "", "Protect primary, backup with"},
	} {
		t.Run(name, func(t *testing.T) {
			got, output := configurations(t, Options{}, slices.Concat(interview, tc.answers)...)
			want, _ := configurations(t, Options{Hosts: siteHosts, Edges: tc.edges, HAProxy: tc.haproxy, Seed: tserverSeed})
			if !maps.Equal(got, want) {
				t.Errorf("the answers give\n%v\nand the flags\n%v", got, want)
			}
			contains(t, output, tc.output)
		})
	}
}

func TestProxyReachesEveryServingVoter(t *testing.T) {
	h := newHost(t)
	h.must(Options{Hosts: "east=fd00::1,west=fd00::2", Witness: "fd00::3", HAProxy: "fd00::9", CSTA: "pbx:1040", Listeners: "csta,cisco,app"})
	const path = "holdline/haproxy-fd00--9/haproxy.cfg"
	text := h.files()[path]
	contains(t, text, "bind [fd00::9]:1040", "server n1 [fd00::1]:1040 port 7600 server n2 [fd00::2]:1040 port 7600 listen", "server n2 [fd00::2]:42027")
	c, proxy := h.load("holdline/n2/linkd.hcl"), []string{"fd00::9"}
	if !slices.Equal(c.Listeners[0].Proxies.From, proxy) || !slices.Equal(c.Clients[0].Addresses, proxy) || c.Apps[0].Proxies != nil {
		t.Errorf("want a trusted and authorised proxy, except for applications:\n%s", c)
	}
	if haproxy, err := exec.LookPath("haproxy"); err == nil {
		if out, err := exec.Command(haproxy, "-c", "-f", path).CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, out)
		}
	}
}

func TestProxyChecksHealthOverHTTPSIfTheNodesServeIt(t *testing.T) {
	h := newHost(t)
	h.installed()
	h.edit(Changes{Listener: csta})
	h.must(Options{From: "etc/linkd.hcl", HAProxy: "192.0.2.8"})
	if text := h.files()["holdline/haproxy-192.0.2.8/haproxy.cfg"]; text == "" || strings.Contains(text, "check-ssl") {
		t.Errorf("want plain health checks:\n%s", text)
	}
	cert, key := fixture.Certificate(t, "192.0.2.1")
	h.write("etc/linkd.hcl", h.files()["etc/linkd.hcl"]+fmt.Sprintf("https {\ncert = %q\nkey = %q\n}\n", cert, key))
	h.must(Options{From: "etc/linkd.hcl", HAProxy: "192.0.2.9"})
	contains(t, h.files()["holdline/haproxy-192.0.2.9/haproxy.cfg"], "default-server check-ssl ca-file /etc/haproxy/ca.pem")
	contains(t, h.out.String(), "Copy the certificate of that CA to /etc/haproxy/ca.pem")
}

func TestLaterProxiesJoinTheTrustedOnes(t *testing.T) {
	h := newHost(t)
	h.installed()
	h.edit(Changes{Listener: csta})
	h.must(Options{From: "etc/linkd.hcl", HAProxy: "192.0.2.9", Clients: "ts=192.0.2.20"})
	contains(t, h.out.String(), "linkd edit --add-proxy 192.0.2.9", "ssh -t 192.0.2.9", "client add --addresses 192.0.2.20 ts")
	contains(t, h.files()["holdline/haproxy-192.0.2.9/haproxy.cfg"], "server n3 192.0.2.3:1040")
	for _, proxy := range []string{"192.0.2.9", "192.0.2.8", "192.0.2.9"} {
		h.edit(Changes{Proxy: proxy})
	}
	contains(t, h.files()["etc/linkd.hcl"], `proxy_protocol { from = ["192.0.2.9", "192.0.2.8"] }`)
}
