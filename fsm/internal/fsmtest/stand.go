package fsmtest

import (
	"bytes"
	"slices"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"
)

// Stand drives one machine as the log would, and checks after each entry that the
// state survives a snapshot.
type Stand struct {
	T     *testing.T
	M     *fsm.Machine
	Index uint64
	Term  uint64
	Now   int64
	Seen  fsm.Position // records up to here were taken
	Quick bool         // leave the check out
}

func NewStand(t *testing.T) *Stand {
	t.Helper()
	r := &Stand{T: t, M: newMachine(), Term: 1, Now: 1_000_000}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta"}}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l1", Switch: "pbx"}}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l2", Switch: "pbx"}}}})
	r.Devices("1000", "1001", "1002")
	r.Claim("l1")
	r.Take()
	return r
}

func (r *Stand) Devices(ids ...string) {
	p := &fsmpb.PutDevices{Switch: "pbx"}
	for _, id := range ids {
		p.Devices = append(p.Devices, &fsmpb.DeviceSetup{Id: id})
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: p}})
}

// Apply applies one entry.
func (r *Stand) Apply(cs ...*fsmpb.Command) []fsm.Result {
	r.T.Helper()
	r.Index++
	data, err := proto.Marshal(&fsmpb.Entry{TimeMs: r.Now, Level: 1, Commands: cs})
	if err != nil {
		r.T.Fatal(err)
	}
	res, err := r.M.Apply(r.Index, r.Term, data)
	if err != nil {
		r.T.Fatalf("apply entry %d: %v", r.Index, err)
	}
	r.Check()
	return res
}

// Ok applies one command that must not be refused.
func (r *Stand) Ok(c *fsmpb.Command) fsm.Result {
	r.T.Helper()
	res := r.Apply(c)[0]
	if res.Err != nil {
		r.T.Fatalf("%v refused: %v", c, res.Err)
	}
	return res
}

// Refused applies one command that must be refused so.
func (r *Stand) Refused(c *fsmpb.Command, category, value string) fsm.Result {
	r.T.Helper()
	res := r.Apply(c)[0]
	if res.Err == nil || res.Err.Category != category || res.Err.Value != value {
		r.T.Fatalf("%v: got %v, want a refusal %s/%s", c, res.Err, category, value)
	}
	return res
}

// In does something as an entry would, below the commands.
func (r *Stand) In(f func(t *machine.Layers)) {
	r.T.Helper()
	r.Index++
	t := Begin(r.M, r.Index, r.Term, r.Now)
	f(t)
	t.Store.End()
	r.Check()
}

// Claim starts an epoch of a link, as the leader of the stand's term does.
func (r *Stand) Claim(link string) {
	r.T.Helper()
	r.In(func(t *machine.Layers) {
		t.Txn.Counters.Epoch++
		l, _ := t.Txn.Links.Get(link)
		l = proto.CloneOf(l)
		l.Epoch, l.LastOrdinal, l.Term, l.Up = t.Txn.Counters.Epoch, 0, r.Term, true
		t.Store.Writers().Links.Put(l)
		s, _ := t.Txn.Switches.Get(l.Switch)
		s = proto.CloneOf(s)
		s.Epoch, s.Link, s.LinkUp = l.Epoch, link, true
		t.Store.Writers().Switches.Put(s)
	})
}

func (r *Stand) Link() *fsmpb.Link {
	s, _ := Data(r.M).Switches.Get("pbx")
	l, _ := Data(r.M).Links.Get(s.Link)
	return l
}

// Source is the source of the active link's latest fact.
func (r *Stand) Source(t *machine.Layers) *callmodel.Source {
	l := r.Link()
	src := t.Calls.Source(l.Switch, l, l.Epoch, l.LastOrdinal)
	return &src
}

// Monitored says that the link's monitor on a device is up.
func (r *Stand) Monitored(device string) {
	r.T.Helper()
	r.In(func(t *machine.Layers) {
		t.Links.MonitorChanged(r.Source(t), &fsmpb.UpstreamMonitor{Device: device, Up: true})
	})
	r.skipComparison()
}

// Verify says that a snapshot settled devices.
func (r *Stand) Verify(devices ...string) {
	r.T.Helper()
	r.In(func(t *machine.Layers) {
		s, _ := t.Txn.Switches.Get("pbx")
		for _, id := range devices {
			d, _ := t.Txn.DeviceByID("pbx", id)
			d = proto.CloneOf(d)
			d.VerifiedEpoch = s.Epoch
			t.Devices.Put(d)
		}
		t.Intents.SettleAll("pbx")
	})
}

// Call puts a live call, verified in the present epoch.
func (r *Stand) Call(name string, parts ...*fsmpb.Connection) uint64 {
	r.T.Helper()
	var id uint64
	r.In(func(t *machine.Layers) {
		s, _ := t.Txn.Switches.Get("pbx")
		t.Txn.Counters.Call++
		id = t.Txn.Counters.Call
		c := &fsmpb.Call{Id: id, Switch: "pbx", Connections: parts, Epoch: s.Epoch, Names: []*fsmpb.CallName{{Link: s.Link, Call: name, Epoch: s.Epoch}}}
		for _, x := range parts {
			if d, ok := t.Txn.DeviceByID("pbx", x.Device); ok {
				d = proto.CloneOf(d)
				d.Calls = append(d.Calls, id)
				t.Devices.Put(d)
			}
			c.Followers = t.Txn.Followers(c, []string{x.Device})
		}
		t.Calls.Put(c)
	})
	return id
}

// Change changes a live call.
func (r *Stand) Change(id uint64, f func(*fsmpb.Call)) {
	r.T.Helper()
	r.In(func(t *machine.Layers) {
		was := t.Txn.Calls.At(id)
		c := proto.CloneOf(was)
		f(c)
		for _, x := range c.Connections {
			if x.SinceMs == 0 && x.State != state.ConnOf(was, x.Device).GetState() {
				x.SinceMs = t.Txn.TimeMS
			}
		}
		t.Calls.Put(c)
	})
}

// End ends a live call, or lets it become another.
func (r *Stand) End(id, into uint64) {
	r.T.Helper()
	r.In(func(t *machine.Layers) {
		c, _ := t.Txn.Calls.Get(id)
		t.Store.Writers().Calls.Delete(id)
		for _, x := range c.Connections {
			if d, ok := t.Txn.DeviceByID("pbx", x.Device); ok {
				d = proto.CloneOf(d)
				d.Calls = slices.DeleteFunc(d.Calls, func(c uint64) bool { return c == id })
				t.Devices.Put(d)
			}
		}
		t.Calls.AddTombstone(&fsmpb.Tombstone{Call: id, Switch: "pbx", Names: c.Names, Into: into, DueMs: t.Txn.TimeMS + t.Txn.Settings.TombstoneMs})
		t.Monitors.CallEnded(c, into)
	})
}

func Part(device string, s fsmpb.ConnectionState) *fsmpb.Connection {
	return &fsmpb.Connection{Device: device, State: s}
}

// Take returns the records emitted since it was called last, without their
// positions and times.
func (r *Stand) Take() []*fsmpb.Record {
	r.T.Helper()
	var out []*fsmpb.Record
	f := r.M.View().Feed()
	if err := f.After(r.Seen, func(x *fsmpb.Record) bool {
		x = proto.CloneOf(x)
		x.Position, x.TimeMs = nil, 0
		out = append(out, x)
		return true
	}); err != nil {
		r.T.Fatal(err)
	}
	r.Seen = f.Last()
	return out
}

// Replies returns the replies among the records emitted since.
func (r *Stand) Replies() []*fsmpb.Reply {
	r.T.Helper()
	var out []*fsmpb.Reply
	for _, x := range r.Take() {
		if x.GetReply() != nil {
			out = append(out, x.GetReply())
		}
	}
	return out
}

// Expire lets every deadline pass that is due now.
func (r *Stand) Expire() {
	r.T.Helper()
	for range 10_000 {
		d, ok := fsm.NextDeadline(r.M.View())
		if !ok || d.DueMs > r.Now {
			return
		}
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
	}
	r.T.Fatal("deadlines don't end")
}

func (r *Stand) Wait(ms int64) {
	r.T.Helper()
	r.Now += ms
	r.Expire()
}

// Check restores a snapshot of the state and compares all that is worked out
// from it.
func (r *Stand) Check() {
	r.T.Helper()
	if !r.Quick {
		CheckRestored(r.T, r.M)
	}
}

func CheckRestored(t *testing.T, m *fsm.Machine) *fsm.Machine {
	t.Helper()
	was := SnapshotOf(t, m)
	n := fsm.New()
	if err := n.Restore(bytes.NewReader(was)); err != nil {
		t.Fatal(err)
	}
	if is := SnapshotOf(t, n); !bytes.Equal(was, is) {
		t.Fatalf("a restored machine's snapshot differs")
	}
	if err := state.CompareDerived(Data(m), Data(n)); err != nil {
		t.Fatalf("after a restore: %v", err)
	}
	checkRoster(t, m.View())
	return n
}

func SnapshotOf(t testing.TB, m *fsm.Machine) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := m.Snapshot().WriteSnapshot(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func Diff(t *testing.T, what string, got, want any) {
	t.Helper()
	if d := gocmp.Diff(want, got, protocmp.Transform(), cmpopts.EquateEmpty()); d != "" {
		t.Errorf("%s (-want +got):\n%s", what, d)
	}
}

// Client is a connected client of a stand.
type Client struct {
	R                   *Stand
	Session, Attachment uint64
	Ordinal             uint64
}

func (r *Stand) Open(c *fsmpb.OpenSession) uint64 {
	r.T.Helper()
	if c.Switch == "" {
		c.Switch = "pbx"
	}
	return r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: c}}).ID
}

// Connect opens and attaches the session of an identity.
func (r *Stand) Connect(identity, nonce string) *Client {
	r.T.Helper()
	return r.Attach(r.Open(&fsmpb.OpenSession{Identity: identity, Edition: 4}), nonce)
}

func (r *Stand) Attach(session uint64, nonce string) *Client {
	r.T.Helper()
	a := r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: session, Node: "n1", Nonce: nonce}}})
	return &Client{R: r, Session: session, Attachment: a.ID}
}

func (c *Client) Command() *fsmpb.ClientCommand {
	c.Ordinal++
	return &fsmpb.ClientCommand{Session: c.Session, Attachment: c.Attachment, Ordinal: c.Ordinal, Invoke: uint32(100 + c.Ordinal)}
}

func (c *Client) Do(cmd *fsmpb.ClientCommand) fsm.Result {
	c.R.T.Helper()
	return c.R.Ok(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: cmd}})
}

func (c *Client) Start(m *fsmpb.StartMonitor) uint64 {
	c.R.T.Helper()
	cmd := c.Command()
	cmd.Body = &fsmpb.ClientCommand_StartMonitor{StartMonitor: m}
	defer c.R.skipComparison()
	return c.Do(cmd).ID
}

func (c *Client) Stop(xref uint64) {
	c.R.T.Helper()
	cmd := c.Command()
	cmd.Body = &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: xref}}
	c.Do(cmd)
}

func (c *Client) Request(q *fsmpb.Request) uint64 {
	c.R.T.Helper()
	cmd := c.Command()
	cmd.Body = &fsmpb.ClientCommand_Request{Request: q}
	return c.Do(cmd).ID
}

func (c *Client) Register(device string) uint64 {
	c.R.T.Helper()
	cmd := c.Command()
	cmd.Body = &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: device}}
	return c.Do(cmd).ID
}

func (c *Client) Answer(q *fsmpb.RouteAnswer) fsm.Result {
	c.R.T.Helper()
	cmd := c.Command()
	cmd.Body = &fsmpb.ClientCommand_RouteAnswer{RouteAnswer: q}
	return c.R.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: cmd}})[0]
}

// Progress says that the client was told up to the newest record.
func (c *Client) Progress() fsm.Position {
	c.R.T.Helper()
	p := c.R.M.View().Feed().Last()
	c.R.Ok(&fsmpb.Command{Kind: &fsmpb.Command_SessionProgress{SessionProgress: &fsmpb.SessionProgress{
		Items: []*fsmpb.SessionProgress_Item{{Session: c.Session, Attachment: c.Attachment, Position: p.Proto(), Confirmed: p.Proto()}},
	}}})
	return p
}

func CloneDevice(d *fsmpb.Device) *fsmpb.Device { return proto.CloneOf(d) }
