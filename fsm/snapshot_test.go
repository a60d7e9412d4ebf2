package fsm_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"
)

// busy makes a state with something in every table.
func busy(t *testing.T) *fsmtest.Stand {
	r := fsmtest.NewStand(t)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c1"}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: 1}}}})
	r.Ok(fsmtest.AliasOf("1000", "+491000"))
	a := r.Call("A", fsmtest.Part("1000", fsmtest.Talking), fsmtest.Part("1001", fsmtest.Talking))
	r.End(r.Call("B", fsmtest.Part("1000", fsmtest.Talking)), a)
	c := r.Connect("ts1", "n")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	c.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Monitored("1000")
	c.Request(&fsmpb.Request{Service: fsmpb.Service_ESCAPE})
	c.Register("9000")
	r.In(func(t *machine.Layers) {
		t.Routers.SwitchResponded(r.Link(), &fsmpb.RouterUp{Device: "9000", Up: true})
	})
	r.In(func(t *machine.Layers) {
		t.Routes.Requested(r.Link(), &fsmpb.RouteRequested{SwitchRoute: "x", Device: "9000"})
	})
	v := r.M.View()
	for what, n := range map[string]int{"switches": fsmtest.DataOf(v).Switches.Len(), "links": fsmtest.DataOf(v).Links.Len(), "nodes": fsmtest.DataOf(v).Nodes.Len(), "devices": fsmtest.DataOf(v).Devices.Len(),
		"calls": fsmtest.DataOf(v).Calls.Len(), "tombstones": fsmtest.DataOf(v).Tombstones.Len(), "sessions": fsmtest.DataOf(v).Sessions.Len(), "monitors": fsmtest.DataOf(v).Monitors.Len(), "intents": fsmtest.DataOf(v).Intents.Len(),
		"registrations": fsmtest.DataOf(v).Registrations.Len(), "routes": fsmtest.DataOf(v).Routes.Len(), "deadlines": fsmtest.DataOf(v).Deadlines.Len(), "records": fsmtest.DataOf(v).Feed.Len()} {
		if n == 0 {
			t.Fatalf("the busy state has no %s", what)
		}
	}
	return r
}

func TestRestoredMachineGoesOn(t *testing.T) {
	r := busy(t)
	n := fsmtest.CheckRestored(t, r.M)
	// A state that held something else is replaced whole.
	other := busy(t)
	other.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "gone"}}}})
	if err := other.M.Restore(bytes.NewReader(fsmtest.SnapshotOf(t, r.M))); err != nil {
		t.Fatal(err)
	}
	if _, ok := other.M.View().Switch("gone"); ok {
		t.Error("Restore left something of the earlier state")
	}
	// All go on alike, hashes included.
	entry, _ := proto.Marshal(&fsmpb.Entry{TimeMs: r.Now + 10_000, Commands: []*fsmpb.Command{
		{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: 1, Reason: "stopped"}}}}})
	for i := range uint64(fsm.HashEvery + 1) {
		for _, m := range []*fsm.Machine{r.M, n, other.M} {
			if _, err := m.Apply(r.Index+1+i, 2, entry); err != nil {
				t.Fatal(err)
			}
		}
	}
	want := fsmtest.SnapshotOf(t, r.M)
	for _, m := range []*fsm.Machine{n, other.M} {
		if !bytes.Equal(fsmtest.SnapshotOf(t, m), want) {
			t.Error("a restored machine went on differently")
		}
	}
	if h, at := n.View().Hash(); h == 0 || at == 0 {
		t.Errorf("no hash was taken: %x at %d", h, at)
	}
}

func TestRestoreRefuses(t *testing.T) {
	r := busy(t)
	good := fsmtest.SnapshotOf(t, r.M)
	frame := func(ms ...proto.Message) []byte {
		var b bytes.Buffer
		for _, m := range ms {
			if _, err := protodelim.MarshalTo(&b, m); err != nil {
				t.Fatal(err)
			}
		}
		return b.Bytes()
	}
	flipped := bytes.Clone(good)
	at := bytes.Index(flipped, []byte("+491000"))
	flipped[at+1] = '5'
	swapped := bytes.Clone(good)
	swapped[len(swapped)-1] ^= 1
	for _, x := range []struct {
		name string
		in   []byte
		want string
	}{
		{"nothing", nil, "incomplete"},
		{"half a length", []byte{0x80}, "incomplete"},
		{"something else", []byte("BM\x00\x01" + strings.Repeat("no snapshot at all", 10) + ""), "damaged"},
		{"no format", frame(&fsmpb.Header{}), "the format field is missing"},
		{"newer format", frame(&fsmpb.Header{Format: 2}), "format 2, but this build reads up to 1: upgrade this node"},
		{"newer level", frame(&fsmpb.Header{Format: 1, Level: fsm.MaxLevel + 1}), "feature level"},
		{"unknown item", frame(&fsmpb.Header{Format: 1}, &fsmpb.Item{}), "upgrade this node"},
		{"a huge object", []byte{0xff, 0xff, 0xff, 0xff, 0x7f, 1}, "bytes exceeds the limit"},
		{"a flipped byte", flipped, "damaged"},
		{"another sum", swapped, "damaged"},
		{"something behind", append(bytes.Clone(good), 0), "damaged"},
		{"records out of order", frame(&fsmpb.Header{Format: 1},
			&fsmpb.Item{Kind: &fsmpb.Item_Record{Record: &fsmpb.Record{Position: &fsmpb.Position{Index: 2}}}},
			&fsmpb.Item{Kind: &fsmpb.Item_Record{Record: &fsmpb.Record{Position: &fsmpb.Position{Index: 1}}}}), "damaged"},
	} {
		err := r.M.Restore(bytes.NewReader(x.in))
		if err == nil || !strings.Contains(err.Error(), x.want) {
			t.Errorf("%s: %v, want %q", x.name, err, x.want)
		}
	}
	for n := 0; n < len(good); n += 7 {
		if err := r.M.Restore(bytes.NewReader(good[:n])); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Fatalf("a snapshot cut after %d of %d bytes: %v", n, len(good), err)
		}
	}
	if !bytes.Equal(fsmtest.SnapshotOf(t, r.M), good) {
		t.Error("a failed Restore changed the state")
	}
}

type failing struct{ after int }

func (f *failing) Write(p []byte) (int, error) {
	if f.after -= len(p); f.after < 0 {
		return 0, errors.New("disk full")
	}
	return len(p), nil
}

func TestWriteSnapshotTellsErrors(t *testing.T) {
	r := busy(t)
	if err := r.M.View().WriteSnapshot(&failing{after: 100}); err == nil || !strings.Contains(err.Error(), "disk full") {
		t.Errorf("got %v", err)
	}
}

// A view is a picture: what is applied later doesn't show in it.
func TestViewNeverChanges(t *testing.T) {
	r := busy(t)
	v := r.M.View()
	if v != r.M.View() {
		t.Error("two views of the same state")
	}
	var before, after bytes.Buffer
	if err := v.WriteSnapshot(&before); err != nil {
		t.Fatal(err)
	}
	c := r.Connect("ts9", "n")
	r.Quick = true
	for range 600 { // more than a chunk of the feed
		c.Stop(c.Start(&fsmpb.StartMonitor{Device: "1000"}))
	}
	r.Quick = false
	r.Ok(fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "1000", Aliases: []string{"other"}}))
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{FeedRecords: 1024}}}})
	r.Wait(100_000)
	if err := v.WriteSnapshot(&after); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(before.Bytes(), after.Bytes()) {
		t.Error("the view changed")
	}
	if d, ok := v.Device("pbx", "+491000"); !ok || d.Id != "1000" {
		t.Error("the view's aliases changed")
	}
}

// many is a machine with that many live calls.
func many(t testing.TB, calls int) *fsm.Machine {
	m := fsm.New()
	x := fsmtest.Begin(m, 1, 1, 1_000_000)
	x.Store.Writers().Switches.Put(&fsmpb.Switch{Name: "pbx", Epoch: 1, Link: "l1", LinkUp: true})
	x.Store.Writers().Links.Put(&fsmpb.Link{Name: "l1", Switch: "pbx", Epoch: 1, Term: 1})
	for i := range calls {
		a, b := fmt.Sprint(10_000+i), fmt.Sprint(1_000_000+i)
		x.Txn.Counters.Call++
		x.Calls.Put(&fsmpb.Call{Id: x.Txn.Counters.Call, Switch: "pbx", Epoch: 1, BeganMs: 1_000_000,
			Names:       []*fsmpb.CallName{{Link: "l1", Call: fmt.Sprintf("%032x", i), Epoch: 1}},
			Connections: []*fsmpb.Connection{fsmtest.Part(a, fsmtest.Talking), fsmtest.Part(b, fsmtest.Talking)},
			Calling:     &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: b}, Called: &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: a},
			Data: &fsmpb.CallData{Correlator: bytes.Repeat([]byte{1}, 40)},
		})
	}
	x.Store.End()
	return m
}

// blocked is a writer that stands still until it is let go.
type blocked struct {
	at, free chan struct{}
	n        int
}

func (b *blocked) Write(p []byte) (int, error) {
	if b.n == 0 {
		close(b.at)
		<-b.free
	}
	b.n += len(p)
	return len(p), nil
}

// While a snapshot of 200,000 calls is stuck half-way, entries are applied.
func TestApplyGoesOnDuringASnapshot(t *testing.T) {
	const calls = 200_000
	m := many(t, calls)
	w := &blocked{at: make(chan struct{}), free: make(chan struct{})}
	v := m.View()
	done := make(chan error)
	go func() { done <- v.WriteSnapshot(w) }()
	<-w.at
	const entries = 5000
	for i := range uint64(entries) {
		x := fsmtest.Begin(m, 2+i, 1, 1_000_000)
		c, _ := x.Txn.Calls.Get(1 + i*37%calls)
		c = proto.CloneOf(c)
		c.Data = &fsmpb.CallData{UserData: []byte("changed")}
		x.Calls.Put(c)
		x.Store.End()
	}
	if got := m.View().Index(); got != entries+1 {
		t.Fatalf("applied up to %d", got)
	}
	close(w.free)
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	if v.Index() != 1 || v.CallCount() != calls {
		t.Errorf("the snapshot is of entry %d with %d calls", v.Index(), v.CallCount())
	}
	for c := range v.Calls() {
		if c.Version != 1 {
			t.Fatalf("call %d in the snapshot is of entry %d", c.Id, c.Version)
		}
	}
	if w.n < calls*100 {
		t.Errorf("the snapshot has only %d bytes", w.n)
	}
}

// Taking the picture for a snapshot costs the same however many calls are live.
func TestViewDoesNotCopyCalls(t *testing.T) {
	few, lots := many(t, 100), many(t, 100_000)
	cost := func(m *fsm.Machine) float64 {
		return testing.AllocsPerRun(10, func() {
			fsmtest.LayersOf(m) // outdates the cached view
			m.View()
		})
	}
	if a, b := cost(few), cost(lots); a == 0 || b > a {
		t.Errorf("a view of 100 calls allocates %v objects, of 100,000 calls %v", a, b)
	}
}

func BenchmarkView(b *testing.B) {
	m := many(b, 200_000)
	b.ReportAllocs()
	for b.Loop() {
		fsmtest.LayersOf(m) // outdates the cached view
		m.View()
	}
}

func BenchmarkWriteSnapshot(b *testing.B) {
	v := many(b, 200_000).View()
	b.ReportAllocs()
	for b.Loop() {
		if err := v.WriteSnapshot(io.Discard); err != nil {
			b.Fatal(err)
		}
	}
}
