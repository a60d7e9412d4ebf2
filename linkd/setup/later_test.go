package setup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

const threeHosts = "192.0.2.100,192.0.2.2,192.0.2.3"

var lanAsterisk = Seed{Asterisk: "192.0.2.5"}

// installed gives the host the service's node n1 of three hosts.
func (h *host) installed() {
	h.root, h.systemd = true, true
	h.must(Options{Seed: lanAsterisk})
	h.must(Options{From: "etc/linkd.hcl", Hosts: threeHosts, Dir: "grown"})
	h.write("etc/linkd.hcl", h.files()["grown/n1/linkd.hcl"])
	h.out.Reset()
}

func (h *host) lacks(unwanted string) {
	h.t.Helper()
	if strings.Contains(h.out.String(), unwanted) {
		h.t.Errorf("%q is in:\n%s", unwanted, &h.out)
	}
}

func TestNodesOnOneHostAreServices(t *testing.T) {
	for name, runs := range map[string][]Options{
		"new":   {{Nodes: 3, Seed: localAsterisk}},
		"grown": {{Seed: localAsterisk}, {From: "etc/linkd.hcl", Nodes: 3}},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			h.root, h.systemd = true, true
			for _, o := range runs {
				h.must(o)
			}
			contains(t, h.out.String(), "systemctl enable --now holdline ", "systemctl enable --now holdline@n2 systemctl enable --now holdline@n3", "its failure still stops the cluster")
			h.lacks("linkd run")
			for file, dir := range map[string]string{"etc/linkd.hcl": "lib", "etc/n3/linkd.hcl": "lib-nodes/n3"} {
				if got := h.load(file).Node.DataDir; got != filepath.Join(h.dir, dir) {
					t.Errorf("%s has data_dir %s", file, got)
				}
			}
		})
	}
}

func TestNodesWithoutAServiceGetAWarning(t *testing.T) {
	h := newHost(t)
	h.must(Options{Seed: localAsterisk})
	h.must(Options{From: "holdline/linkd.hcl", Nodes: 3, Dir: "more"})
	contains(t, h.out.String(), "does not return after a reboot, and n1 has no quorum alone")
}

func TestLaterEdgeHasListenersAndClients(t *testing.T) {
	for listeners, want := range map[string][]string{
		"":          {"csta_listener csta serves switch pbx at 192.0.2.9:1040", "client add --addresses 192.0.2.9 edge-192.0.2.9"},
		"app,cisco": {"app_listener app serves switch pbx at 192.0.2.9:8480", "192.0.2.9:42027", "client add --token"},
	} {
		h := newHost(t)
		h.installed()
		h.must(Options{From: "etc/linkd.hcl", Edges: "192.0.2.9", Listeners: listeners})
		contains(t, h.out.String(), want...)
		h.lacks("voter")
		if got := listenersOf(h.load("holdline/edge-192.0.2.9/linkd.hcl")); len(got) != strings.Count(listeners, ",")+1 {
			t.Errorf("--listeners %q: %v", listeners, got)
		}
	}
}

func TestLaterClientsDoNotTakeTheFirstClientsNames(t *testing.T) {
	h := newHost(t)
	h.installed()
	h.must(Options{From: "etc/linkd.hcl", Edges: "192.0.2.9", Clients: "192.0.2.0/28,ts=192.0.2.20"})
	contains(t, h.out.String(), "client add --addresses 192.0.2.0/28 client-192.0.2.0-28", "client add --addresses 192.0.2.20 ts")
}

func TestReplacedHostKeepsItsIDAndMovesInEveryFile(t *testing.T) {
	h := newHost(t)
	h.installed()
	h.must(Options{From: "etc/linkd.hcl", Replace: "n2=192.0.2.9", Site: "west"})
	contains(t, h.out.String(), "permit = 192.0.2.9/32", "linkd edit --move-peer n2=192.0.2.9:7400", "ssh -t 192.0.2.9")
	if err := Edit(context.Background(), Changes{Peer: "n2=192.0.2.9:7400"}, h.System); err != nil {
		t.Fatal(err)
	}
	n1, n2, files := h.load("etc/linkd.hcl"), h.load("holdline/n2/linkd.hcl"), h.files()
	if n2.Node.ID != "n2" || n2.Node.Site != "west" || n2.Node.RaftAdvertise != "192.0.2.9:7400" || n1.Cluster.Peers[1] != n2.Cluster.Peers[1] ||
		files["holdline/n2/secret"] != files["etc/secret"] || files["holdline/n3/secret"] != "" {
		t.Errorf("n1:\n%s\nn2:\n%s", n1, n2)
	}
}

func TestEditAddsAListenerOnce(t *testing.T) {
	h := newHost(t)
	h.root, h.systemd, h.group = true, true, os.Getgid()
	h.must(Options{Nodes: 3, Seed: localAsterisk})
	before := h.files()["etc/n3/linkd.hcl"]
	for range 2 {
		if err := Edit(context.Background(), Changes{File: "etc/n3/linkd.hcl", Listener: "app"}, h.System); err != nil {
			t.Fatal(err)
		}
	}
	contains(t, h.out.String(), "systemctl restart holdline@n3", "client add --token", "is at 192.0.2.100:8482", "Nothing was changed")
	files := h.files()
	if info, _ := os.Stat("etc/n3/linkd.hcl"); info.Mode().Perm() != 0o640 || files["etc/n3/linkd.hcl.old"] != before ||
		!strings.HasPrefix(files["etc/n3/linkd.hcl"], before) || len(h.load("etc/n3/linkd.hcl").Apps) != 1 {
		t.Errorf("mode %o:\n%s", info.Mode(), files["etc/n3/linkd.hcl"])
	}
}

func TestMistakesInLaterChangesChangeNothing(t *testing.T) {
	h := newHost(t)
	h.installed()
	before := h.files()
	edit := func(c Changes) error { return Edit(context.Background(), c, h.System) }
	from := func(o Options) error { o.From = "etc/linkd.hcl"; return h.run(o) }
	for want, err := range map[string]error{
		"specify either":               edit(Changes{}),
		"not one of":                   edit(Changes{Listener: "tapi"}),
		"only with --add-listener sip": edit(Changes{Listener: "ivr", PBXs: "192.0.2.5"}),
		"pbx.example":                  edit(Changes{Listener: "sip", PBXs: "pbx.example"}),
		"with a port":                  edit(Changes{Listener: "sip", Registrar: "192.0.2.5"}),
		"no CSTA or Cisco":             edit(Changes{Proxy: "192.0.2.9"}),
		"combined only with":           from(Options{HAProxy: "192.0.2.8", Edges: "192.0.2.9"}),
		"already uses port":            edit(Changes{Listener: "app", Port: 7500}),
		"70000":                        edit(Changes{Listener: "app", Port: 70000}),
		`no peer "n9"`:                 edit(Changes{Peer: "n9=192.0.2.9"}),
		"an ID and an address":         edit(Changes{Peer: "n2"}),
		"192.0.2.3":                    edit(Changes{Peer: "n2=192.0.2.3"}),
		"no switch":                    edit(Changes{Password: "west"}),
		"needs its password":           edit(Changes{Password: "pbx"}),
		"needs --asterisk":             edit(Changes{AddSwitch: "west"}),
		"a name has":                   edit(Changes{AddSwitch: "../west", Seed: lanAsterisk}),
		"with --add-switch":            edit(Changes{Password: "pbx", Seed: lanAsterisk}),
		"n1 itself":                    from(Options{Replace: "n1=192.0.2.9"}),
		"listed twice":                 from(Options{Replace: "n2=192.0.2.3"}),
		"cannot be combined":           from(Options{Replace: "n2", Edges: "192.0.2.9"}),
		"not an IP address":            from(Options{Edges: "192.0.2.9", Clients: "crm.example"}),
		"use linkd edit":               from(Options{Listeners: "app"}),
		"only with --from":             h.run(Options{Replace: "n2", Seed: lanAsterisk}),
	} {
		if !errors.Is(err, ErrInput) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if !maps.Equal(before, h.files()) {
		t.Error("a file was changed")
	}
}

func TestPrintedAddressSuitsTheClient(t *testing.T) {
	for _, tc := range []struct{ clients, route, want string }{
		{"198.51.100.7", "198.51.100.1", "198.51.100.1:1040"},
		{"198.51.100.0/24", "", "192.0.2.100:1040"},
		{"127.0.0.1", "127.0.0.1", "127.0.0.1:1040"},
	} {
		h := newHost(t)
		h.source = func(netip.Addr) netip.Addr { ip, _ := netip.ParseAddr(tc.route); return ip }
		h.must(Options{Asterisk: "127.0.0.1", Clients: tc.clients})
		contains(t, h.out.String(), "connect to "+tc.want)
	}
}

func TestAppListenerComesWithItsClient(t *testing.T) {
	h := newHost(t)
	h.must(Options{Asterisk: "127.0.0.1", Listeners: "app"})
	contains(t, h.load("holdline/linkd.hcl").String(), `client "app" { tokens = ["app"]`)
	contains(t, h.out.String(), "token create --role application app")
	h.lacks("admits no client")
}

func TestSecondInitNamesEverythingInItsWay(t *testing.T) {
	h := newHost(t)
	h.must(Options{Seed: localAsterisk})
	h.write("holdline/data/raft.db", "data")
	err := h.run(Options{Seed: localAsterisk})
	if err == nil {
		t.Fatal("the second run succeeded")
	}
	contains(t, err.Error(), "linkctl apply", "start again")
	for line := range strings.Lines(err.Error()) {
		if strings.HasPrefix(line, "  ") {
			if err := os.RemoveAll(strings.Fields(line)[0]); err != nil {
				t.Fatal(err)
			}
		}
	}
	h.must(Options{Seed: localAsterisk})
}

func TestEdgeOfSeveralSwitchesInheritsTheirListeners(t *testing.T) {
	h := newHost(t)
	h.installed()
	west := "switch \"west\" {\nlink \"w\" { address = \"192.0.2.6:1\" }\n}\n"
	h.write("etc/linkd.hcl", h.files()["etc/linkd.hcl"]+west+listenerKinds[0].Block("desk", "west"))
	h.must(Options{From: "etc/linkd.hcl", Edges: "192.0.2.9", Listeners: "csta"})
	contains(t, h.out.String(), "is used as it is", "csta_listener desk serves switch west")
}

func TestPasswordGetsAPrivateFileOfItsOwn(t *testing.T) {
	for name, block := range map[string]string{
		"none so far": `asterisk { user = "cti" }`,
		"relative":    "asterisk {\nuser = \"cti\"\npassword_file = \"west.secret\"\n}",
		"shared":      "asterisk {\nuser = \"cti\"\npassword_file = \"DIR/etc/pbx.password\"\n}",
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			h.installed()
			before := h.files()
			west := "switch \"west\" {\nprotocol = \"asterisk\"\n" + block + "\nlink \"w\" { address = \"192.0.2.6:1\" }\n}"
			h.write("etc/linkd.hcl", before["etc/linkd.hcl"]+strings.Replace(west, "DIR", h.dir, 1))
			h.In = strings.NewReader("new; \"password\"\r\n")
			if err := Edit(t.Context(), Changes{Password: "west", PasswordFile: "-"}, h.System); err != nil {
				t.Fatal(err)
			}
			if got, err := h.load("etc/linkd.hcl").Password("west"); got != `new; "password"` || h.files()["etc/pbx.password"] != before["etc/pbx.password"] {
				t.Errorf("west has password %q (%v), or that of pbx has changed", got, err)
			}
			if info, err := os.Stat("etc/west.password"); err != nil || info.Mode().Perm()&0o027 != 0 {
				t.Errorf("the password file: %v, %v", info, err)
			}
		})
	}
}

func TestCSTALoginIsReplacedInItsProfilesFormat(t *testing.T) {
	h := newHost(t)
	h.In = strings.NewReader("old")
	h.must(Options{CSTA: "127.0.0.1:4721", Profile: "avaya-aes", User: "cti", PasswordFile: "-", DNs: "1000"})
	h.In = strings.NewReader("a&b")
	if err := Edit(t.Context(), Changes{File: "holdline/linkd.hcl", Password: "pbx", User: "cti", PasswordFile: "-"}, h.System); err != nil {
		t.Fatal(err)
	}
	contains(t, h.files()["holdline/pbx.login"], "<a:password>a&amp;b</a:password>")
}

func TestPeersFollowTheClusterWithoutLosingAVoter(t *testing.T) {
	h := newHost(t)
	h.installed()
	c := h.load("etc/linkd.hcl")
	for voters, want := range map[string]string{
		"n3 n1 n4": "[{n1 192.0.2.100:7400} {n3 n3:1} {n4 n4:1}]",
		"n1 n3":    "[{n1 192.0.2.100:7400} {n2 192.0.2.2:7400} {n3 n3:1}]",
	} {
		members := []*apipb.Member{{Id: "edge", Address: "edge:1"}}
		for _, id := range list(voters) {
			members = append(members, &apipb.Member{Id: id, Address: id + ":1", Voter: true})
		}
		if got := fmt.Sprint(currentPeers(c, members)); got != want {
			t.Errorf("voters %s: got %s, want %s", voters, got, want)
		}
	}
}
