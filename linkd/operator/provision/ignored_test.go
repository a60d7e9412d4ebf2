package provision

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
)

var protocolBlocks = map[string]string{
	"csta": "", "asterisk": "asterisk {\nuser = \"u\"\n}", "broadworks": "broadworks {\nuser = \"u\"\ndomain = \"d\"\n}",
	"freeswitch": "freeswitch {\ndomain = \"d\"\n}",
}

func switchFile(protocol, settings, link string) string {
	return fmt.Sprintf("switch \"pbx\" {\nprotocol = %q\n%s\n%s\nlink \"a\" {\naddress = \"pbx:1\"\n%s\n}\n}\n", protocol, settings, protocolBlocks[protocol], link)
}

func ignoredIn(v *fsm.State, files map[string]string) (names []string) {
	sw, _ := v.Switch("pbx")
	for _, x := range Ignored(v, sw, files) {
		names = append(names, x.Setting)
	}
	return names
}

// Every setting of the switch block is obeyed by a protocol, or check, apply and status name it.
func TestEverySettingIsObeyedOrNamed(t *testing.T) {
	const (
		all      = "csta asterisk broadworks freeswitch"
		explicit = "\nassociation = \"explicit\""
		ber      = "\nencoding = \"ber\""
		secure   = "\ntls = true"
	)
	cases := map[string]struct{ value, obeyedBy string }{
		"site": {`"s"`, all}, "island": {`"n1"`, "csta asterisk freeswitch"}, "peripheral_id": {"7", all}, "standby": {`"cold"`, all}, "requests_per_second": {"5", all},
		"request_timeout": {`"1s"`, all}, "connect_timeout": {`"1s"`, all}, "reconnect_max": {`"1s"`, all}, "resync_rate": {"5", all}, "spares": {"2", all},
		"failback": {`"manual"`, all}, "failback_after": {`"1s"`, all}, "restart_delay": {`"1s"`, all}, "call_gap": {`"1s"`, all}, "device_gap": {`"1s"`, all},
		"linger": {`"1s"`, all}, "stuck_calls": {`"ignore"`, all}, "monitor_all": {"true", all}, "monitor_release": {`"1s"`, all}, "monitor_lag": {`"1s"`, "csta"},
		"tls": {"true", all}, "tls_server_name": {`"x"` + secure, all}, "tls_ca": {`"x"` + secure, all},
		"tls_cert": {"\"x\"\ntls_key = \"x\"" + secure, all}, "tls_key": {"\"x\"\ntls_cert = \"x\"" + secure, all},
		"application": {`"x"` + explicit, "csta broadworks"}, "edition": {"3", "csta"}, "filter": {`"true_passes"`, "csta"}, "association": {`"explicit"`, "csta"},
		"session": {`"9s"` + explicit, "csta"}, "keepalive": {`"1s"`, "csta"}, "keepalive_misses": {"5", "csta"}, "encoding": {`"ber"`, "csta"},
		"framing": {`"hipath"` + ber, "csta"}, "device_ids": {`"number"` + ber, "csta"}, "relay": {"true", "csta"}, "protocol_version": {`"x"` + explicit, "csta"},
		"monitor_private_data": {`"<x/>"`, "csta"}, "login_file": {`"x"` + explicit, "csta"},
		"profile": {`"eltex-ecss"`, "csta"}, "call_ids": {`"decimal"`, "csta"}, "client_responses": {`"optional"`, "csta"},
		"session_device_ids": {"true", "csta"}, "shared_device_ids": {"true", "csta"}, "session_escapes": {"true", "csta"},
		"public_numbers": {`["555"]`, "asterisk freeswitch"}, "separate_servers": {"true", "asterisk freeswitch"}, "max_outstanding": {"1", all},
		"trial":              {"true\ntrial_associations = 2\ntrial_monitors = 2", all},
		"trial_associations": {"2\ntrial = true\ntrial_monitors = 2", "csta"}, "trial_monitors": {"2\ntrial = true\ntrial_associations = 2", "csta"},
		"status_interval": {`"2m"`, "csta"}, "cross_references": {`"two_bytes"` + ber, "csta"}, "escape_replies": {`"asker"` + ber, "csta"},
	}
	sw := config.NewSwitch()
	for _, f := range setting.Fields(reflect.ValueOf(&sw).Elem()) {
		if f.Block || f.Label || f.Name == "" || f.Name == "protocol" {
			continue
		}
		x, ok := cases[f.Name]
		if !ok {
			t.Errorf("%s: state here which protocols obey it", f.Name)
			continue
		}
		for _, protocol := range drivers.All.Names() {
			checkNamed(t, switchFile(protocol, f.Name+" = "+x.value, ""), f.Name, !strings.Contains(x.obeyedBy, protocol))
		}
	}
	for _, protocol := range drivers.All.Names() {
		checkNamed(t, switchFile(protocol, "", `keepalive = "1s"`), "keepalive", protocol != "csta")
		checkNamed(t, switchFile(protocol, "", `keepalive_misses = 5`), "keepalive_misses", protocol != "csta")
		checkNamed(t, switchFile(protocol, "dn \"1\" {\nuser_id = \"u@d\"\n}", ""), "user_id", protocol != "broadworks")
		checkNamed(t, switchFile(protocol, "dn \"1\" {\nkind = \"route_point\"\n}", ""), "kind", protocol == "freeswitch")
		checkNamed(t, switchFile(protocol, "failback = \"manual\"\nfailback_after = \"1s\"", ""), "failback_after", true)
	}
	checkNamed(t, switchFile("csta", `session = "9s"`, ""), "session", true)
	checkNamed(t, switchFile("asterisk", `tls_server_name = "x"`, ""), "tls_server_name", true)
	checkNamed(t, switchFile("broadworks", `tls_ca = "x"`, ""), "tls_ca", true)
	checkNamed(t, strings.Replace(switchFile("asterisk", "", ""), "user =", "ca_file = \"x\"\nuser =", 1), "ca_file", true)
}

func checkNamed(t *testing.T, file, name string, want bool) {
	t.Helper()
	const node = "node {\nid = \"n1\"\ndata_dir = \"/d\"\n}\ncluster {\npeer \"n1\" {\naddress = \"127.0.0.1:7400\"\n}\n}\n"
	c, err := config.Parse("f", []byte(node+file))
	if err != nil {
		if text := err.Error(); !want || !strings.Contains(text, name+" is for") && !strings.Contains(text, "remove "+name) { // a refusal names it too
			t.Errorf("%s: %v", file, err)
		}
		return
	}
	_, warnings, _ := config.ReadShared(t.Context(), "f", []byte(file))
	names := func(text string) bool { return strings.HasPrefix(text, name+" of switch") }
	check, apply := slices.ContainsFunc(c.Warnings(), names), slices.ContainsFunc(warnings, func(w config.Error) bool { return names(w.Text) })
	status := slices.Contains(ignoredIn(newCluster(t, file).View(), c.Files("pbx")), name)
	if check != want || apply != want || status != want {
		t.Errorf("%s is named by check: %v, apply: %v, status: %v; want %v in\n%s", name, check, apply, status, want, file)
	}
}

// hello opens the stored switch's link, and returns the server name of its TLS handshake; empty: it
// starts none.
func hello(t *testing.T, v *fsm.State) string {
	sw, _ := v.Switch("pbx")
	d, _ := drivers.All.Find(sw.Protocol)
	names := make(chan string, 16)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var server sync.WaitGroup
	_, err := d.Open(ctx, &driver.Link{
		Name: "a", Address: "pbx:1", Addresses: []string{"pbx:1"}, Options: sw.Settings, Logger: hclog.NewNullLogger(), State: driver.EmptyState{},
		Associate: time.Minute, RequestTimeout: time.Minute, WriteTimeout: time.Minute, MaxOutstanding: 4, Password: func() (string, error) { return "x", nil },
		Dial: func(context.Context, string) (net.Conn, error) {
			here, there := net.Pipe()
			go fmt.Fprint(there, "Asterisk Call Manager/11.0.0\r\n") // a plain AMI client waits for it
			server.Go(func() {
				defer there.Close()
				_ = tls.Server(there, &tls.Config{GetConfigForClient: func(h *tls.ClientHelloInfo) (*tls.Config, error) {
					names <- h.ServerName
					return nil, there.Close()
				}}).Handshake()
			})
			return here, nil
		},
	})
	if err == nil {
		t.Fatal("the link is up without a switch")
	}
	server.Wait()
	select {
	case name := <-names:
		return name
	default:
		return ""
	}
}

func TestEveryProtocolObeysTLS(t *testing.T) {
	for _, protocol := range drivers.All.Names() {
		for settings, want := range map[string]string{"tls = true": "pbx", "tls = true\ntls_server_name = \"pbx.example\"": "pbx.example"} {
			if got := hello(t, newCluster(t, switchFile(protocol, settings, "")).View()); got != want {
				t.Errorf("%s with %q: server name %q, want %q", protocol, settings, got, want)
			}
		}
	}
}

// TLS settings that the release stored and ignored stay without effect until their switch is applied again.
func TestStoredTLSWaitsForApply(t *testing.T) {
	for _, protocol := range []string{"asterisk", "broadworks"} {
		file, m := switchFile(protocol, "tls = true", ""), fsm.New()
		apply := func(text string) []config.Change {
			to, now := parsed(t, text), Of(m.View())
			for i := range to.Switches { // a release before 0.12 did not store this mark
				to.Switches[i].TLSApplied = to.Switches[i].TLSApplied && m.View().Level() >= fsm.OldestLevel
			}
			for _, s := range NewChange(m.View(), to).steps() {
				store(t, m, s...)
			}
			return now.Changes(to.Over(now))
		}
		expect := func(when, name string, ignored ...string) {
			t.Helper()
			if got, list := hello(t, m.View()), ignoredIn(m.View(), nil); got != name || !slices.Equal(list, ignored) {
				t.Errorf("%s, %s: server name %q, ignored %q; want %q, %q", protocol, when, got, list, name, ignored)
			}
		}
		store(t, m, &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings(), Level: 11}}})
		apply(file)
		store(t, m, &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n1", Level: fsm.MaxLevel}}}},
			&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
		expect("after the upgrade", "", "tls")
		apply("client \"c\" {\naddresses = [\"10.0.0.1\"]\n}\n")
		expect("after a file without the switch", "", "tls")
		if changes := apply(file); len(changes) != 1 {
			t.Errorf("%s: changes %v, want one", protocol, changes)
		}
		expect("after apply", "pbx")
		if changes := apply(file); len(changes) != 0 {
			t.Errorf("%s: a second apply changes %v", protocol, changes)
		}
	}
}

func TestPlanAboveTheClustersLevelIsRejected(t *testing.T) {
	file := parsed(t, switchFile("asterisk", `island = "n1"`, ""))
	for level, rejected := range map[uint32]bool{12: true, fsm.MaxLevel: false} {
		m := fsm.New()
		store(t, m, &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings(), Level: level}}})
		if err := checkLevel(m.View(), NewChange(m.View(), file).steps()); (err != nil) != rejected {
			t.Errorf("at level %d: %v", level, err)
		}
	}
}
