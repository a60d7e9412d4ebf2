package setup

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/config"
)

// host is a System without a network, whose files are below the working directory.
type host struct {
	*System
	t   *testing.T
	dir string
	out strings.Builder
}

func newHost(t *testing.T) *host {
	dir, err := os.MkdirTemp("/tmp", "init") // short enough for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	t.Chdir(dir)
	t.Setenv("TMPDIR", dir) // so that files shows a scratch directory that is left behind
	h := &host{t: t, dir: dir}
	h.System = &System{
		Out: &h.out, group: -1, configDir: filepath.Join(dir, "etc"), dataDir: filepath.Join(dir, "lib"), names: []string{"192.0.2.100"},
		dial: func(_ context.Context, address string) (net.Conn, error) {
			t.Errorf("connected to %s without permission", address)
			return nil, net.ErrClosed
		},
		lookup: func(context.Context, string) []netip.Addr { return nil },
		source: func(netip.Addr) netip.Addr { return netip.MustParseAddr("192.0.2.100") },
	}
	return h
}

func (h *host) run(o Options) error { return Run(context.Background(), o, h.System) }

func (h *host) must(o Options) {
	h.t.Helper()
	if err := h.run(o); err != nil {
		h.t.Fatalf("%v\n%s", err, &h.out)
	}
}

// answer attaches a terminal. The script alternates between a part of each prompt and its answer.
func (h *host) answer(script ...string) {
	h.Terminal = func(_ context.Context, prompt string, secret bool) (string, error) {
		if len(script) == 0 {
			return "", errCancelled
		}
		if !strings.Contains(prompt, script[0]) || secret != (script[0] == "secret" || script[0] == "Password") {
			h.t.Errorf("asked %q (hidden: %t), want %q", prompt, secret, script[0])
			return "", errCancelled
		}
		answer := script[1]
		script = script[2:]
		return answer, nil
	}
	h.t.Cleanup(func() {
		if len(script) > 0 {
			h.t.Errorf("never asked %q", script[0])
		}
	})
}

func (h *host) load(path string) *config.Config {
	h.t.Helper()
	c, err := config.Load(path)
	if err != nil {
		h.t.Fatal(err)
	}
	return c
}

// files returns the content of everything below the working directory.
func (h *host) files() map[string]string {
	all := make(map[string]string)
	_ = filepath.WalkDir(".", func(path string, _ fs.DirEntry, _ error) error {
		content, _ := os.ReadFile(path) // a directory has none
		all[path] = string(content)
		return nil
	})
	return all
}

func (h *host) write(path, content string) {
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
		h.t.Fatal(err)
	}
}

func contains(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
			t.Errorf("%q is missing from:\n%s", want, text)
		}
	}
}

var localAsterisk = Seed{Asterisk: "127.0.0.1"}

func TestRootSetsUpTheService(t *testing.T) {
	h := newHost(t)
	h.root, h.systemd, h.group = true, true, os.Getgid()
	h.must(Options{Seed: localAsterisk})
	c, err := config.Check("etc/linkd.hcl")
	if err != nil || c.Node.DataDir != h.dataDir || c.Secret() == nil || !c.Switches[0].MonitorAll {
		t.Fatalf("%v: %v", c, err)
	}
	for path, want := range map[string]fs.FileMode{"etc": 0o750, "etc/secret": 0o640, "etc/pbx.password": 0o640} {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v; want mode %o", path, info, err, want)
		}
	}
	password, _ := c.Password("pbx")
	contains(t, h.out.String(), "[holdline] secret = "+password+" ", "permit = 192.0.2.100/32", "systemctl enable --now holdline", "dn discover")
}

func TestEachHostGetsItsOwnFiles(t *testing.T) {
	h := newHost(t)
	h.must(Options{Hosts: "192.0.2.100,2001:db8::2,Node3.example:7444", Edges: "192.0.2.9", Asterisk: "[2001:db8::5]", DNs: "1000-1009,5", Queues: "7000"})
	files := h.files()
	for _, id := range []string{"n1", "n2", "n3", "edge-192.0.2.9"} {
		dir := "holdline/" + id
		c := h.load(dir + "/linkd.hcl")
		peers := []config.Peer{{ID: "n1", Address: "192.0.2.100:7400"}, {ID: "n2", Address: "[2001:db8::2]:7400"}, {ID: "n3", Address: "node3.example:7444"}}
		if c.Node.ID != id || !slices.Equal(c.Cluster.Peers, peers) || c.Cluster.SecretFile != "/etc/holdline/secret" || c.Node.DataDir != "/var/lib/holdline" ||
			!strings.HasSuffix(c.Node.RaftAdvertise, c.Node.RaftListen) || !slices.Equal(c.Clients[0].Addresses, []string{"192.0.2.9"}) {
			t.Errorf("%s:\n%s", id, c)
		}
		if secret := files[dir+"/secret"]; secret == "" || secret != files["holdline/n1/secret"] {
			t.Errorf("%s has the secret %q", id, secret)
		}
		if _, hasPassword := files[dir+"/pbx.password"]; c.IsEdge() != strings.HasPrefix(id, "edge") || hasPassword == c.IsEdge() {
			t.Errorf("%s: role %s, password: %t", id, c.Node.Role, hasPassword)
		}
	}
	for path := range files {
		if info, _ := os.Stat(path); info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %o", path, info.Mode().Perm())
		}
	}
	contains(t, h.out.String(), "permit = 2001:db8::2/128", "permit line with the address of node3.example",
		"sudo install -b -g holdline -m 640 "+h.dir+"/holdline/n1/* /etc/holdline/", "'[2001:db8::2]:holdline-n2' && ssh -t 2001:db8::2 ")
}

func TestNewClusterDoesNotReplaceThisHostsNode(t *testing.T) {
	h := newHost(t)
	h.root = true
	pbx := Seed{Asterisk: "192.0.2.5"}
	h.must(Options{Seed: pbx})
	before := h.files()
	const hosts = "192.0.2.100,192.0.2.2,192.0.2.3"
	err := h.run(Options{Hosts: hosts, Seed: pbx})
	if err == nil || !maps.Equal(before, h.files()) {
		t.Fatalf("a second cluster on the host of a node: error %v, want an error and no new file", err)
	}
	contains(t, err.Error(), "--from "+h.dir+"/etc/linkd.hcl")
	h.must(Options{Hosts: hosts, From: "etc/linkd.hcl"})
}

func TestInputStaysText(t *testing.T) {
	const odd = `${x} %{y} $${z} "'\ $(id) ` + "`id` e\u0301"
	h := newHost(t)
	h.In = strings.NewReader(odd + ";\r\n")
	h.must(Options{Dir: odd, Asterisk: "::1", User: odd, PasswordFile: "-", DNs: `${"dn"}`})
	path := filepath.Join(h.dir, odd, fileName)
	c, err := config.Check(path)
	if err != nil {
		t.Fatal(err)
	}
	if password, _ := c.Password("pbx"); password != odd+";" || c.Switches[0].DNs[0].Number != `${"dn"}` || c.Node.DataDir != filepath.Join(h.dir, odd, "data") {
		t.Errorf("password %q in:\n%s", password, c)
	}
	contains(t, c.String(), "user = "+config.Quote(odd))
	contains(t, h.files()[odd+"/manager.conf"], "secret = "+odd+`\; `)
	if strings.Contains(h.out.String(), "secret = ") {
		t.Errorf("the password is printed:\n%s", &h.out)
	}
	_, start, _ := strings.Cut(h.out.String(), "Start:\n")
	start, _, _ = strings.Cut(start, "\n")
	if got, err := exec.Command("sh", "-c", `linkd() { printf %s "$3"; }; `+start+" wait").Output(); err != nil || string(got) != path {
		t.Errorf("%s passes %q: %v", start, got, err)
	}
}

func TestMistakesWriteNothing(t *testing.T) {
	const three = "192.0.2.1,192.0.2.2,192.0.2.3"
	csta := func(s Seed) Options { s.CSTA = "192.0.2.5:1040"; return Options{Seed: s} }
	for want, o := range map[string]Options{
		"no terminal":               {},
		"only one of --aster":       csta(localAsterisk),
		"not 2":                     {Nodes: 2, Seed: localAsterisk},
		"not -1":                    {Nodes: -1, Seed: localAsterisk},
		"listed twice":              {Hosts: three, Edges: "192.0.2.3", Seed: localAsterisk},
		"cannot reach node n1":      {Edges: "192.0.2.9", Seed: localAsterisk},
		"cannot reach the swit":     {Hosts: three, Seed: localAsterisk},
		"not a host's address":      {Hosts: "-oProxyCommand=x,b,c", Seed: localAsterisk},
		"use port 7401":             {Hosts: "127.0.0.1:7401,127.0.0.1,127.0.0.1", Seed: localAsterisk},
		"shorter path":              {Dir: strings.Repeat("d", 100), Seed: localAsterisk},
		"no valid port":             {Seed: Seed{Asterisk: "pbx:70000"}},
		"has no port":               {Seed: Seed{CSTA: "pbx"}},
		"not a valid AMI user name": {Seed: Seed{Asterisk: "pbx", User: "a]"}},
		"needs the user's pass":     {Seed: Seed{Asterisk: "pbx", Probe: new(true)}},
		"needs a password":          {Seed: Seed{BroadWorks: "xsp", User: "cti@example"}},
		"specify --domain":          {Seed: Seed{BroadWorks: "xsp", User: "cti"}},
		"only with --asterisk":      csta(Seed{Context: "acme"}),
		"--hot-standby applies":     csta(Seed{HotStandby: true}),
		"no profile":                csta(Seed{Profile: "avaya"}),
		"login is unknown":          csta(Seed{User: "cti"}),
		"no such file":              csta(Seed{CAFile: "ca.pem"}),
		"--dns: dn_range":           csta(Seed{DNs: "1999-1000"}),
		"192.0.2.53 is an IP":       csta(Seed{DNs: "1000,192.0.2.53"}),
		"::53]:53 is an IP":         csta(Seed{Queues: "[2001:db8::53]:53"}),
		"runs a node":               {Hosts: three, HAProxy: "192.0.2.3", Seed: lanAsterisk},
		"by its IP address":         {Hosts: three, HAProxy: "proxy.example", Seed: lanAsterisk},
		"hosts of their own":        {Nodes: 3, HAProxy: "192.0.2.9", Seed: lanAsterisk},
		"no such listener":          {Hosts: three, HAProxy: "192.0.2.9", Seed: Seed{Asterisk: "pbx", Listeners: "app"}},
		"--clients: ":               csta(Seed{Clients: "crm=crm.example"}),
		"--listeners: ":             csta(Seed{Listeners: "sip"}),
		"specify only --hosts":      {From: "linkd.hcl", Seed: localAsterisk},
	} {
		t.Run(want, func(t *testing.T) {
			h := newHost(t)
			if err := h.run(o); !errors.Is(err, ErrInput) || !strings.Contains(err.Error(), want) || len(h.files()) > 1 {
				t.Errorf("error %v, files %q", err, slices.Collect(maps.Keys(h.files())))
			}
		})
	}
}

func TestExistingFilesAreKeptAndNothingIsAdded(t *testing.T) {
	for _, path := range []string{"n1/linkd.hcl", "n2/secret", "n3/pbx.password", "n3/data/raft.db", "n3", "manager.conf"} {
		t.Run(path, func(t *testing.T) {
			h := newHost(t)
			h.write("holdline/"+path, "mine")
			before := h.files()
			if err := h.run(Options{Nodes: 3, Seed: localAsterisk}); err == nil || !maps.Equal(h.files(), before) {
				t.Errorf("error %v, files %q", err, slices.Sorted(maps.Keys(h.files())))
			}
		})
	}
}

func TestInterviewRepeatsAQuestionAfterABadAnswer(t *testing.T) {
	h := newHost(t)
	h.answer("Nodes", "2", "Nodes", "192.0.2.1 192.0.2.2 192.0.2.3", "Edges", "", "Switch", "sip", "Switch", "BroadWorks", "address", "xsp1, xsp2", "CA", "",
		"User", "cti", "User", "cti@pbx.example", "Password", "", "Password", "pw", "clients", "crm=192.0.2.7,crm=[2001:db8::7]", "protocols", "app,cisco",
		"phones", "1-20", "phones", "1000-1019", "queues", "7000")
	h.must(Options{HotStandby: true})
	contains(t, h.load("holdline/n3/linkd.hcl").String(), `protocol = "broadworks"`, "hot_standby = true", "tls = true", `domain = "pbx.example"`, `address = "xsp1:443" priority = 2`,
		`addresses = ["192.0.2.7", "2001:db8::7"]`, "app_listener", "cisco_listener", `from = "1000" to = "1019"`, `dn "7000" { kind = "acd" }`)
}

func TestCancelledInterviewWritesNothing(t *testing.T) {
	h := newHost(t)
	h.answer("Nodes", "3", "Switch", "", "AMI", "", "user", "", "secret", "pw", "clients", "", "Log in", "n")
	if err := h.run(Options{}); !errors.Is(err, errCancelled) || len(h.files()) > 1 {
		t.Errorf("error %v, files %q", err, slices.Collect(maps.Keys(h.files())))
	}
}

func TestGrowthKeepsTheExistingNodeAndCopiesItsFiles(t *testing.T) {
	h := newHost(t)
	h.write("old/key", strings.Repeat("ab", 32))
	h.write("old/ami", "pw")
	const file = `# ours
node {
  id          = "n2"
  data_dir    = "/srv/raft"
  raft_listen = "127.0.0.1:7000"
  api_listen  = "192.0.2.100:7001"
}
cluster {
  secret_file = "old/key"
  peer "n2" { address = "127.0.0.1:7000" }
}
switch "office" {
  protocol = "asterisk"
  asterisk {
    user          = "cti"
    password_file = "old/ami"
  }
  link "ami" { address = "192.0.2.5:5038" }
}
`
	o := Options{From: "old/linkd.hcl", Hosts: "192.0.2.100,192.0.2.2,192.0.2.3"}
	h.write(o.From, strings.Replace(file, "192.0.2.5", "127.0.0.1", 1))
	if err := h.run(o); err == nil || !strings.Contains(err.Error(), `change link "ami"`) {
		t.Errorf("with a link to loopback: %v", err)
	}
	h.write(o.From, file)
	h.must(o)
	files := h.files()
	contains(t, files["holdline/n2/linkd.hcl"], "# ours", `data_dir = "/srv/raft" raft_listen = ":7000"`, `"old/key"`, `peer "n2" { address = "192.0.2.100:7000" } peer "n3"`)
	contains(t, files["holdline/n4/linkd.hcl"], `id = "n4"`, `api_listen = "192.0.2.3:7001"`, `"/etc/holdline/office.password"`)
	contains(t, h.out.String(), "permit = 192.0.2.3/32")
	if files["holdline/n3/secret"] != files["old/key"] || files["holdline/n3/office.password"] != "pw" || files[o.From] != file {
		t.Errorf("files: %q", files)
	}
}
