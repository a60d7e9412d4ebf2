package provision

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"
)

// store applies commands to a machine, and tells whether it accepted all of them.
func store(t testing.TB, m *fsm.Machine, commands ...*fsmpb.Command) bool {
	t.Helper()
	for _, c := range commands {
		data, err := proto.Marshal(&fsmpb.Entry{TimeMs: 1, Level: m.View().Level(), Commands: []*fsmpb.Command{c}})
		if err != nil {
			t.Fatal(err)
		}
		if r, err := m.Apply(m.View().Index()+1, 1, data); err != nil {
			t.Fatal(err)
		} else if r[0].Err != nil {
			return false
		}
	}
	return true
}

func emptySwitch(t testing.TB) *fsm.Machine {
	s, err := config.ParseShared("x.hcl", []byte("client \"a\" {\n addresses = [\"10.0.0.1\"]\n}\n"+pbxWith("", "")))
	if err != nil {
		t.Fatal(err)
	}
	m := fsm.New()
	store(t, m, &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel}}})
	store(t, m, Seed(s)...)
	return m
}

func devicesOf(m *fsm.Machine) (all []*fsmpb.DeviceSetup) {
	for d := range m.View().Devices("pbx") {
		all = append(all, fsm.SetupOf(d))
	}
	return all
}

// randomSwitch has any devices that the state machine accepts, which is more than any
// release's import or API sends to it.
func randomSwitch(t *testing.T, r *rand.Rand) *fsm.Machine {
	pieces := []string{"1", "0", "+49 30", "New York", "a", " ", "\n", "\r", "\t", "\x00", "\"", `\`, `\u0041`, "$", "${", "$${", "%{", "}", "#", "/*", "<<E", "x/",
		"e\u0301", "\u212b", "é", "\ufeff", "\u2028", "\U000e0001", "😀", strings.Repeat("x", 100)}
	text := func() (s string) {
		if r.IntN(3) == 0 {
			return []string{"10", "11", "12", "13", "19", "20", "1a", "010"}[r.IntN(8)]
		}
		for range r.IntN(4) {
			s += pieces[r.IntN(len(pieces))]
		}
		return s
	}
	texts := func() (all []string) {
		for range r.IntN(3) {
			all = append(all, text())
		}
		return all
	}
	m := emptySwitch(t)
	for range 30 {
		d := &fsmpb.DeviceSetup{Id: text()}
		if r.IntN(2) == 0 {
			d.Kind, d.ServiceFrom, d.Site, d.OwnerClients = fsmpb.DeviceKind(r.IntN(5)), fsmpb.ServiceFrom(r.IntN(3)), text(), texts()
		}
		if r.IntN(2) == 0 {
			d.Aliases, d.DefaultRoute, d.FurtherRoutes, d.DialledAs = texts(), text(), texts(), texts()
			d.DisplayName = text()
			d.Aliases = xsiusers.Join(d.Aliases, []string{"", "Desk_" + d.Id}[len(d.Aliases)%2])
		}
		store(t, m, storing("pbx", []*fsmpb.DeviceSetup{d})[0]...) // conflicting names are rejected
	}
	return m
}

// Every state can be exported, and the export restores it, byte for byte, over any other state.
func TestBackupRestores(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 1))
		from, onto := randomSwitch(t, r), randomSwitch(t, r)
		backup := Of(from.View()).Write()
		file, err := config.ParseShared("backup.hcl", backup)
		if err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, backup)
		}
		if changes := Of(from.View()).Changes(file); len(changes) > 0 {
			t.Fatalf("seed %d: applying its own export changes %v", seed, changes)
		}
		for _, s := range NewChange(onto.View(), file).steps() {
			if !store(t, onto, s...) {
				t.Fatalf("seed %d: a step is rejected: %v", seed, s)
			}
		}
		if diff := cmp.Diff(devicesOf(from), devicesOf(onto), protocmp.Transform()); diff != "" {
			t.Fatalf("seed %d: -exported +restored\n%s", seed, diff)
		}
	}
}

func TestAliasBecomesADN(t *testing.T) {
	m := emptySwitch(t)
	store(t, m, storing("pbx", []*fsmpb.DeviceSetup{{Id: "99999", Aliases: []string{"10000"}}})[0]...)
	// The two DNs are stored by different steps.
	for _, s := range NewChange(m.View(), parsed(t, pbxWith("", thousands+`dn "99999" {}`))).steps() {
		if !store(t, m, s...) {
			t.Fatal("a step is rejected")
		}
	}
	if n := len(devicesOf(m)); n != 4001 {
		t.Errorf("%d DNs", n)
	}
}

func TestOversizedDevice(t *testing.T) {
	if _, err := CheckDevice(&fsmpb.DeviceSetup{Id: "1", Site: strings.Repeat("\x01", 20_000)}); err == nil {
		t.Error("a DN whose export exceeds the limit is accepted")
	}
}

func withAliases(b *testing.B, n int) *fsm.State {
	m := emptySwitch(b)
	var all []*fsmpb.DeviceSetup
	for i := range n {
		all = append(all, &fsmpb.DeviceSetup{Id: fmt.Sprint(100000 + i), Aliases: []string{fmt.Sprint("+4930", 100000+i), fmt.Sprintf("sip:%d@example.com", 100000+i)}})
	}
	for _, s := range storing("pbx", all) {
		store(b, m, s...)
	}
	return m.View()
}

// The target for 50,000 DNs is 2 s and 200 MB.
func BenchmarkExport(b *testing.B) {
	for _, n := range []int{5000, 50_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			v := withAliases(b, n)
			b.ReportAllocs()
			for b.Loop() {
				Of(v).Write()
			}
		})
	}
}

func BenchmarkParseExport(b *testing.B) {
	backup := Of(withAliases(b, 50_000)).Write()
	b.ReportAllocs()
	for b.Loop() {
		if _, err := config.ParseShared("backup.hcl", backup); err != nil {
			b.Fatal(err)
		}
	}
}
