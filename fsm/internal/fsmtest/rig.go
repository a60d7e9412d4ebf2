package fsmtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Rig drives one machine with facts that are written as text.
type Rig struct {
	*testing.T
	M       *fsm.Machine
	Index   uint64
	Term    uint64
	Now     int64
	Link    string
	Epoch   uint64
	Ordinal uint64
	Told    fsm.Position
	// Received, if not 0, is when the link received the next facts.
	Received int64
	// Silent is their Fact.SilentMs.
	Silent int64
}

// NewRig makes a machine with switch "pbx", links "one" and "two", and watched
// devices. Link one is claimed, the devices are monitored and verified.
func NewRig(t *testing.T, devices ...string) *Rig {
	t.Helper()
	r := &Rig{T: t, M: newMachine(), Term: 1, Now: 1_000_000}
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "one", Switch: "pbx"}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "two", Switch: "pbx"}}}})
	for _, d := range devices {
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: d}}}}})
		r.Change(d, func(d *fsmpb.Device) { d.Monitors = 1 })
	}
	r.Claim("one")
	for _, d := range devices {
		r.Change(d, func(d *fsmpb.Device) { d.VerifiedEpoch, d.Compared = r.Epoch, AtHighest() })
	}
	r.Seen()
	return r
}

// Change changes a device behind the log's back.
func (r *Rig) Change(device string, f func(*fsmpb.Device)) {
	d, ok := Live(r.M).Device("pbx", device)
	if !ok {
		r.Fatalf("no device %s", device)
	}
	d = state.CopyDevice(d)
	f(d)
	LayersOf(r.M).Devices.Put(d)
}

// Txn begins an entry whose commands the test plays itself.
func (r *Rig) Txn() *machine.Layers {
	r.Index++
	return Begin(r.M, r.Index, r.Term, r.Now)
}

func (r *Rig) Apply(cmds ...*fsmpb.Command) []fsm.Result {
	r.Helper()
	data, err := proto.Marshal(&fsmpb.Entry{TimeMs: r.Now, Level: 1, Commands: cmds})
	if err != nil {
		r.Fatal(err)
	}
	r.Index++
	res, err := r.M.Apply(r.Index, r.Term, data)
	if err != nil {
		r.Fatal(err)
	}
	return res
}

// Claim claims a link and takes its monitors for up.
func (r *Rig) Claim(link string) {
	r.Helper()
	res := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: link, Node: "n1", Term: r.Term}}})
	if res[0].Err != nil {
		r.Fatal(res[0].Err)
	}
	r.Link, r.Epoch, r.Ordinal = link, res[0].ID, 0
	for _, d := range slices.Collect(Live(r.M).Devices("pbx")) {
		r.Change(d.Id, func(d *fsmpb.Device) { d.MonitoredEpoch, d.VerifiedEpoch = r.Epoch, 0 })
	}
}

// Fact applies the next fact of the claimed link.
func (r *Rig) Fact(f *fsmpb.Fact) {
	r.Helper()
	r.Ordinal++
	f.Link, f.Epoch, f.Ordinal = r.Link, r.Epoch, r.Ordinal
	if r.Received != 0 {
		f.ReceivedMs, f.SilentMs = r.Received, r.Silent
	}
	res := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
	if res[0].Err != nil || res[0].ID != r.Ordinal {
		r.Fatalf("fact %d: %+v", r.Ordinal, res[0])
	}
	r.Check()
}

// Check compares what is kept twice.
func (r *Rig) Check() {
	r.Helper()
	s := Live(r.M)
	for d := range s.Devices("") {
		if got, want := d.Calls, DataOf(s).CallsWith(d.Switch, d.Id); !slices.Equal(got, want) {
			r.Fatalf("device %s lists calls %v and has a part in %v", d.Id, got, want)
		}
	}
	for c := range s.Calls() {
		for _, n := range c.Names {
			if got, ok := s.CallByName(n.Link, n.Call); !ok || got.Id != c.Id {
				r.Fatalf("name %s/%s of call %d leads to %v", n.Link, n.Call, c.Id, got)
			}
		}
		seen := make(map[string]bool)
		for _, x := range c.Connections {
			if seen[x.Device] || x.State == fsmpb.ConnectionState_NULL {
				r.Fatalf("call %d: %v", c.Id, c.Connections)
			}
			seen[x.Device] = true
		}
	}
}

// Say applies call events, one a line:
//
//	via: Type call/device key=value ...
//
// Keys are calling, called, last, to (new destination), cause, linkage, data
// (correlator), local, message, second (call/device), list (new/device<old/device, comma
// separated) and other.
func (r *Rig) Say(lines string) *Rig {
	r.Helper()
	for line := range strings.SplitSeq(strings.TrimSpace(lines), "\n") {
		if line = strings.TrimSpace(line); line != "" {
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: r.Parse(line)}})
		}
	}
	return r
}

func (r *Rig) Parse(line string) *fsmpb.CallEvent {
	r.Helper()
	via, rest, _ := strings.Cut(line, ": ")
	f := strings.Fields(rest)
	e := &fsmpb.CallEvent{Via: via, Type: EventType(r, f[0]), Subject: Conn(f[1]), Cause: "normal"}
	if e.Subject.Device != "" && e.Type != fsmpb.EventType_CONNECTION_CLEARED {
		e.Device = state.DeviceParty(e.Subject.Device)
	}
	for _, kv := range f[2:] {
		k, v, _ := strings.Cut(kv, "=")
		switch k {
		case "calling":
			e.Calling = Party(v)
		case "called":
			e.Called = Party(v)
		case "last":
			e.LastRedirection = Party(v)
		case "to":
			e.NewDestination = Party(v)
		case "cause":
			e.Cause = v
		case "linkage":
			e.Linkage = v
		case "data":
			e.Data, e.DataPresent = &fsmpb.CallData{Correlator: []byte(v)}, true
		case "local":
			e.Local, e.HasLocal = connState(r, v), true
		case "digits":
			e.Digits = v
		case "message":
			e.Message = v
		case "second":
			e.SecondaryOld = Conn(v)
		case "other":
			e.Other = Party(v)
		case "list":
			for i := range strings.SplitSeq(v, ",") {
				i, st, has := strings.Cut(i, ":")
				nc, oc, _ := strings.Cut(i, "<")
				item := &fsmpb.ListItem{NewConnection: Conn(nc), OldConnection: Conn(oc), Endpoint: Party(Conn(nc).Device)}
				if has {
					item.HasState, item.State = true, connState(r, st)
				}
				e.Connections = append(e.Connections, item)
			}
		default:
			r.Fatalf("key %q", k)
		}
	}
	return e
}

func Conn(s string) *fsmpb.SwitchConn {
	call, dev, _ := strings.Cut(s, "/")
	return &fsmpb.SwitchConn{Call: call, Device: dev}
}

func Party(s string) *fsmpb.Party {
	if s == "?" || s == "" {
		return &fsmpb.Party{Kind: fsmpb.Party_NOT_KNOWN}
	}
	return state.DeviceParty(s)
}

func Words(s string) string { return strings.ToLower(strings.ReplaceAll(s, "_", "")) }

func EventType(t testing.TB, s string) fsmpb.EventType {
	for n, name := range fsmpb.EventType_name {
		if Words(name) == Words(s) || Words(name) == Words(s)+"event" {
			return fsmpb.EventType(n)
		}
	}
	t.Fatalf("event %q", s)
	return 0
}

func connState(t testing.TB, s string) fsmpb.ConnectionState {
	for n, name := range fsmpb.ConnectionState_name {
		if Words(name) == Words(s) || Words(name) == Words(s)+"state" {
			return fsmpb.ConnectionState(n)
		}
	}
	t.Fatalf("state %q", s)
	return 0
}

func StateWord(s fsmpb.ConnectionState) string { return strings.TrimSuffix(Words(s.String()), "state") }

// New returns the records since it was last called, one a line.
func (r *Rig) New() []string {
	r.Helper()
	var out []string
	for _, rec := range r.Seen() {
		out = append(out, Brief(rec))
	}
	return out
}

func (r *Rig) Seen() []*fsmpb.Record {
	r.Helper()
	var out []*fsmpb.Record
	if err := Live(r.M).Feed().After(r.Told, func(rec *fsmpb.Record) bool {
		out = append(out, rec)
		return true
	}); err != nil {
		r.Fatal(err)
	}
	r.Told = Live(r.M).Feed().Last()
	return out
}

// Want compares the new records.
func (r *Rig) Want(lines string) *Rig {
	r.Helper()
	var want []string
	for l := range strings.SplitSeq(strings.TrimSpace(lines), "\n") {
		if l = strings.TrimSpace(l); l != "" {
			want = append(want, l)
		}
	}
	if d := gocmp.Diff(want, r.New()); d != "" {
		r.Errorf("records (-want +got):\n%s", d)
	}
	return r
}

// Brief writes a record as tests do: call, type, subject, hearers' states; an
// asterisk marks what no event of the switch told.
func Brief(rec *fsmpb.Record) string {
	switch k := rec.Kind.(type) {
	case *fsmpb.Record_Call:
		c := k.Call
		var s strings.Builder
		s.WriteString(fmt.Sprintf("%d %s", c.Call, Words(c.Type.String())))
		if c.Reconstructed {
			s.WriteString("*")
		}
		if c.Device != "" {
			s.WriteString(" " + c.Device)
		}
		if c.ResultCall != 0 {
			s.WriteString(fmt.Sprintf(" +%d=%d", c.SecondaryCall, c.ResultCall))
		}
		for i, h := range c.Heard {
			if i == 0 {
				s.WriteString(" |")
			}
			s.WriteString(" " + h.Device + "=" + StateWord(h.State))
		}
		return s.String()
	case *fsmpb.Record_Unsynced:
		return fmt.Sprintf("%d unsynced %s %s>%s", k.Unsynced.Call, k.Unsynced.Device, StateWord(k.Unsynced.Held), StateWord(k.Unsynced.Switch))
	case *fsmpb.Record_Renamed:
		return fmt.Sprintf("%d renamed %s>%s", k.Renamed.Call, k.Renamed.From, k.Renamed.To)
	case *fsmpb.Record_Link:
		return fmt.Sprintf("link %s up %v", k.Link.Link, k.Link.Up)
	case *fsmpb.Record_Status:
		return strings.TrimSpace("status " + k.Status.Status + " " + k.Status.Device)
	case *fsmpb.Record_Agent:
		a := k.Agent
		s := fmt.Sprintf("agent %s %s@%s %s", Words(a.Type.String()), a.AgentId, a.Group, a.Device)
		if a.Reconstructed {
			s += "*"
		}
		return s
	case *fsmpb.Record_Feature:
		f := k.Feature
		s := fmt.Sprintf("feature %s %s %v", Words(f.Type.String()), f.Device, f.On)
		if f.Forward != nil {
			s += " " + f.Forward.Type + ">" + f.Forward.Destination
		}
		if f.Reconstructed {
			s += "*"
		}
		return s
	}
	return fmt.Sprintf("%T", rec.Kind)
}

// Snapshot applies a snapshot of a device that was asked for after ordinal began.
// Each call is
//
//	name:state far=... calling=... called=... linkage=... parties=dev/connection:state,...
func (r *Rig) Snapshot(device string, began uint64, calls ...string) *Rig {
	r.Helper()
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: r.ParseSnapshot(device, began, calls...)}})
	return r
}

// ParseSnapshot returns the snapshot that Snapshot would apply.
func (r *Rig) ParseSnapshot(device string, began uint64, calls ...string) *fsmpb.DeviceSnapshot {
	r.Helper()
	s := &fsmpb.DeviceSnapshot{Device: device, Began: began, CallsKnown: true}
	for _, c := range calls {
		f := strings.Fields(c)
		name, st, _ := strings.Cut(f[0], ":")
		k := &fsmpb.SnapshotCall{Call: name, State: connState(r, st)}
		for _, kv := range f[1:] {
			key, v, _ := strings.Cut(kv, "=")
			switch key {
			case "connection":
				k.Connection = v
			case "far":
				k.Far = Party(v)
			case "calling":
				k.Calling = Party(v)
			case "called":
				k.Called = Party(v)
			case "linkage":
				k.Linkage = v
			case "data":
				k.Data = &fsmpb.CallData{Correlator: []byte(v)}
			case "parties":
				k.Detailed = true
				for p := range strings.SplitSeq(v, ",") {
					d, st, _ := strings.Cut(p, ":")
					d, connection, _ := strings.Cut(d, "/")
					k.Parties = append(k.Parties, &fsmpb.SnapshotParty{Device: d, State: connState(r, st), Connection: connection})
				}
			default:
				r.Fatalf("key %q", key)
			}
		}
		s.Calls = append(s.Calls, k)
	}
	return s
}

// verified tells whether a device is verified.
func (r *Rig) verified(device string) bool {
	d, _ := Live(r.M).Device("pbx", device)
	return d.GetVerifiedEpoch() == r.Epoch
}

func (r *Rig) WantVerified(device string, want bool) *Rig {
	r.Helper()
	if got := r.verified(device); got != want {
		r.Errorf("device %s verified: %v, want %v", device, got, want)
	}
	return r
}

// Calls writes the live calls.
func (r *Rig) Calls() string {
	var out []string
	for c := range Live(r.M).Calls() {
		var s strings.Builder
		s.WriteString(fmt.Sprint(c.Id))
		for _, x := range c.Connections {
			s.WriteString(" " + x.Device + "=" + StateWord(x.State))
		}
		out = append(out, s.String())
	}
	return strings.Join(out, "; ")
}

func (r *Rig) WantCalls(want string) *Rig {
	r.Helper()
	if got := r.Calls(); got != want {
		r.Errorf("calls %q, want %q", got, want)
	}
	return r
}

// Stood claims link one again, as a hot standby does: it knows how the switch names the live calls.
func (r *Rig) Stood(devices ...string) {
	var known []*fsmpb.KnownCall
	for c := range Live(r.M).Calls() {
		if len(c.Names) > 0 && c.Names[0].Epoch == r.Epoch {
			known = append(known, &fsmpb.KnownCall{Call: c.Id, Name: c.Names[0].Call})
		}
	}
	r.Claim("one")
	for _, d := range devices {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: d, Up: true, Stood: true, Calls: known}}})
		known = nil
	}
}
