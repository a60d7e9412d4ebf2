package sessions_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestSessionIsFoundAgain(t *testing.T) {
	fsmtest.SingleRun(t, "since level 4 a session is found when it attaches: see holder_test.go")
	r := fsmtest.NewStand(t)
	a := r.Open(&fsmpb.OpenSession{Identity: "ts1"})
	if b := r.Open(&fsmpb.OpenSession{Identity: "ts1"}); b != a {
		t.Errorf("the same identity got session %d, then %d", a, b)
	}
	x := r.Open(&fsmpb.OpenSession{Identity: "app", Explicit: true})
	if x == a {
		t.Error("another identity got the same session")
	}
	if b := r.Open(&fsmpb.OpenSession{Identity: "elsewhere", Explicit: true, Resume: x}); b != x {
		t.Errorf("resuming session %d gave %d", x, b)
	}
	if b := r.Open(&fsmpb.OpenSession{Identity: "elsewhere", Resume: a}); b == a || b == x {
		t.Errorf("an implicit session was resumed by its ID")
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: x, Reason: "stopped"}}})
	if b := r.Open(&fsmpb.OpenSession{Identity: "app", Explicit: true, Resume: x}); b == x {
		t.Error("an ended session's ID was given out again")
	}
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "other", Identity: "ts1"}}}, "operation", "objectNotKnown")
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx"}}}, "operation", "invalidParameterValue")
}

func TestSessionLimit(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{Sessions: 2}}}})
	r.Open(&fsmpb.OpenSession{Identity: "a"})
	r.Open(&fsmpb.OpenSession{Identity: "b"})
	r.Open(&fsmpb.OpenSession{Identity: "a"})
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "c"}}},
		"systemResourceAvailibility", "resourceLimitExceeded")
}

// One client's sessions keep no other client out: it gives one up, best one that it isn't connected to.
func TestManySessionsOfOneClient(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelCisco })
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{Sessions: 20}}}})
	many := func(identity string) (n int) {
		for s := range r.M.View().Sessions() {
			if strings.TrimSuffix(s.Identity, fsm.Seat+"left") == identity {
				n++
			}
		}
		return n
	}
	wall := &fsmpb.OpenSession{Switch: "pbx", Identity: "client:wall", Explicit: true}
	seat := &fsmpb.OpenSession{Switch: "pbx", Identity: wall.Identity + fsm.Seat + "left", Explicit: true}
	for i := range 20 {
		s := r.Open([]*fsmpb.OpenSession{wall, seat}[i%2])
		if i != 7 {
			r.Attach(s, fmt.Sprint("n-", i))
		}
	}
	for i := range 4 {
		r.Attach(r.Open(&fsmpb.OpenSession{Identity: "ts", Explicit: true}), fmt.Sprint("t-", i))
		if many("ts") != i+1 || many("client:wall") != 19-i {
			t.Fatalf("%d sessions of a T-Server, %d of the other", many("ts"), many("client:wall"))
		}
		if _, ok := r.M.View().Session(8); ok {
			t.Error("one that is in use went first")
		}
	}
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "ts", Explicit: true}}}, "systemResourceAvailibility", "resourceLimitExceeded")
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: wall}}, "systemResourceAvailibility", "resourceLimitExceeded")
	left, _ := r.M.View().Session(3)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: 3, Attachment: left.Attachment}}})
	if r.Open(wall); many("client:wall") != 16 {
		t.Errorf("%d sessions of the client", many("client:wall"))
	} else if _, ok := r.M.View().Session(3); ok {
		t.Error("one that nobody is connected to keeps its client out")
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsmpb.Client{Name: "wall", Addresses: []string{"10.0.0.1"}}}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DeleteClient{DeleteClient: &fsmpb.DeleteClient{Name: "wall"}}})
	r.Expire()
	if n := many("client:wall"); n != 0 {
		t.Errorf("the client was deleted, and has %d sessions", n)
	}
}

func TestAttachDetachesTheOther(t *testing.T) {
	r := fsmtest.NewStand(t)
	one := r.Connect("ts1", "n-1")
	if again := r.Attach(one.Session, "n-1"); again.Attachment != one.Attachment {
		t.Errorf("attaching again with the same nonce gave %d after %d", again.Attachment, one.Attachment)
	}
	r.Take()
	two := r.Attach(one.Session, "n-2")
	change := func(kind fsmpb.SessionChange_Kind, a uint64, nonce, reason string) *fsmpb.Record {
		return &fsmpb.Record{Switch: "pbx", Kind: &fsmpb.Record_Session{Session: &fsmpb.SessionChange{
			Kind: kind, Session: one.Session, Attachment: a, Node: "n1", Nonce: nonce, Reason: reason}}}
	}
	fsmtest.Diff(t, "records", r.Take(), []*fsmpb.Record{
		change(fsmpb.SessionChange_DETACHED, one.Attachment, "n-1", "attached elsewhere"),
		change(fsmpb.SessionChange_ATTACHED, two.Attachment, "n-2", ""),
	})
	s, _ := r.M.View().Session(one.Session)
	if got, last := fsm.PositionOf(s.AttachedAt), r.M.View().Feed().Last(); got != last {
		t.Errorf("attached_at is %s, the ATTACHED record is at %s", got, last)
	}
	// What the old connection still sends is refused, and it can't detach the new one.
	old := one.Command()
	old.Body = &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{}}
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: old}}, "operation", "requestIncompatibleWithObject")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: one.Session, Attachment: one.Attachment}}})
	if len(r.Take()) != 0 {
		t.Error("the end of an old attachment emitted something")
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: one.Session, Attachment: two.Attachment, Reason: "closed"}}})
	fsmtest.Diff(t, "records", r.Take(), []*fsmpb.Record{change(fsmpb.SessionChange_DETACHED, two.Attachment, "n-2", "closed")})
	// A late repetition of the attach doesn't bring the dead connection back.
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: one.Session, Nonce: "n-2"}}},
		"operation", "requestIncompatibleWithObject")
}

func TestOrdinals(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	r.Monitored("1000")
	m := func(n uint64) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{Session: c.Session, Attachment: c.Attachment, Ordinal: n,
			Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: "1000"}}}}}
	}
	r.Ok(m(1))
	r.Ok(m(1))
	if n := len(slices.Collect(r.M.View().Monitors())); n != 1 {
		t.Errorf("a repeated command made %d monitors", n)
	}
	if res := r.Refused(m(3), "operation", "invalidMsgID"); res.ID != 1 {
		t.Errorf("a gap was refused with last ordinal %d, want 1", res.ID)
	}
	r.Ok(m(2))
}

func TestSessionEndsWithoutSignOfLife(t *testing.T) {
	r := fsmtest.NewStand(t)
	s := r.Open(&fsmpb.OpenSession{Identity: "ts1", LifeMs: 5000})
	c := r.Attach(s, "n")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	r.Wait(4000)
	c.Progress()
	r.Wait(4999)
	if _, ok := r.M.View().Session(s); !ok {
		t.Fatal("progress didn't count as a sign of life")
	}
	r.Take()
	r.Wait(1)
	if _, ok := r.M.View().Session(s); ok {
		t.Fatal("the session outlived its life")
	}
	if n := len(slices.Collect(r.M.View().Monitors())); n != 0 {
		t.Errorf("%d monitors outlived their session", n)
	}
	got := r.Take()
	if len(got) != 1 || got[0].GetSession().GetKind() != fsmpb.SessionChange_ENDED {
		t.Errorf("records: %v, want one ENDED", got)
	}
	d, _ := r.M.View().Device("pbx", "1000")
	if d.Monitors != 0 {
		t.Errorf("the device still counts %d clients", d.Monitors)
	}
}

func TestGapWithoutLeaderGivesGrace(t *testing.T) {
	r := fsmtest.NewStand(t)
	s := r.Open(&fsmpb.OpenSession{Identity: "ts1", LifeMs: 5000})
	r.Attach(s, "n")
	r.Term, r.Now = 2, r.Now+60_000 // nobody led for a minute
	r.Apply()
	r.Expire()
	if _, ok := r.M.View().Session(s); !ok {
		t.Fatal("the session ended because the cluster had no leader")
	}
	r.Wait(5000)
	if _, ok := r.M.View().Session(s); ok {
		t.Fatal("the grace time never ended")
	}
}

func TestProgressMovesForwardOnly(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	p := c.Progress()
	say := func(a uint64, p fsm.Position) {
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_SessionProgress{SessionProgress: &fsmpb.SessionProgress{
			Items: []*fsmpb.SessionProgress_Item{nil, {Session: 99}, {Session: c.Session, Attachment: a, Position: p.Proto()}}}}})
	}
	at := func() fsm.Position {
		s, _ := r.M.View().Session(c.Session)
		return fsm.PositionOf(s.Delivered)
	}
	say(c.Attachment, fsm.Position{Index: 1, Offset: 1})
	say(c.Attachment, fsm.Position{Index: 1 << 60})
	say(c.Attachment+1, fsm.Position{Index: p.Index, Offset: p.Offset})
	if at() != p {
		t.Errorf("delivered is %s, want %s", at(), p)
	}
}

// Monitors outlive connections: a MonitorStart equal to an unclaimed monitor
// claims it, and the events of the gap follow from where the client was told.
func TestComingBack(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Monitored("1000")
	r.Monitored("1001")
	r.Ok(fsmtest.AliasOf("1000", "+491000"))
	c := r.Connect("ts1", "n-1")
	x1 := c.Start(&fsmpb.StartMonitor{Device: "1000", Filter: 6, RawFilter: 7})
	x2 := c.Start(&fsmpb.StartMonitor{Device: "1001"})
	told := c.Progress()
	x3 := c.Start(&fsmpb.StartMonitor{Device: "1000", Type: fsmpb.MonitorType_CALL_TYPE}) // its answer never arrived
	r.Take()

	c = r.Attach(c.Session, "n-2")
	for _, x := range []uint64{x1, x2, x3} {
		if m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x); m.Claimed {
			t.Errorf("monitor %d is claimed by an attachment that didn't ask for it", x)
		}
	}
	r.Take()
	if got := c.Start(&fsmpb.StartMonitor{Device: "+491000", Filter: 6, RawFilter: 7}); got != x1 {
		t.Fatalf("an equal MonitorStart got %d, want %d", got, x1)
	}
	m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x1)
	fsmtest.Diff(t, "answer", r.Take(), []*fsmpb.Record{{Switch: "pbx", Kind: &fsmpb.Record_Reply{Reply: &fsmpb.Reply{
		Session: c.Session, Attachment: c.Attachment, Ordinal: 1, Invoke: 101,
		Body: &fsmpb.Reply_Monitor{Monitor: &fsmpb.MonitorStarted{Xref: x1, Resumed: true, Existing: true, ResumeFrom: told.Proto(), Monitor: m}},
	}}}})
	if second := c.Start(&fsmpb.StartMonitor{Device: "1000", Filter: 6, RawFilter: 7}); second == x1 {
		t.Error("a second equal MonitorStart got the same cross reference ID")
	}
	if other := c.Start(&fsmpb.StartMonitor{Device: "1000", RawFilter: 8}); other == x1 || other == x3 {
		t.Error("a MonitorStart with another filter claimed a monitor")
	}
	// x3 began after what the client was told: nothing before its start is due.
	c.Start(&fsmpb.StartMonitor{Device: "1000", Type: fsmpb.MonitorType_CALL_TYPE})
	if m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x3); fsm.PositionOf(m.ResumeFrom).Before(told) || fsm.PositionOf(m.ResumeFrom) == told {
		t.Errorf("monitor %d resumes from %s, before it began", x3, fsm.PositionOf(m.ResumeFrom))
	}

	// x2 is never asked for again.
	r.Take()
	c.Progress()
	r.Wait(30_000)
	if _, ok := fsmtest.DataOf(r.M.View()).Monitors.Get(x2); ok {
		t.Error("an unclaimed monitor lives on")
	}
	if _, ok := fsmtest.DataOf(r.M.View()).Monitors.Get(x1); !ok {
		t.Error("a claimed monitor ended")
	}
	fsmtest.Diff(t, "records", r.Take(), []*fsmpb.Record{{Switch: "pbx", Kind: &fsmpb.Record_MonitorEnded{
		MonitorEnded: &fsmpb.MonitorEnded{Xref: x2, Session: c.Session, Reason: "not claimed in time"}}}})
}

// A node that dies between claiming a monitor and replaying its gap must not
// lose the gap.
func TestGapOfAnInterruptedReplay(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Monitored("1000")
	c := r.Connect("ts1", "n-1")
	x := c.Start(&fsmpb.StartMonitor{Device: "1000"})
	told := c.Progress()

	c = r.Attach(c.Session, "n-2")
	before := c.Progress() // records of other monitors went out
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	c = r.Attach(c.Session, "n-3") // before anything after the answer was told
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	if m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x); fsm.PositionOf(m.ResumeFrom) != told {
		t.Errorf("resumes from %s, want %s (other monitors were at %s)", fsm.PositionOf(m.ResumeFrom), told, before)
	}
	done := c.Progress() // now the gap was told
	c = r.Attach(c.Session, "n-4")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	if m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x); fsm.PositionOf(m.ResumeFrom) != done {
		t.Errorf("resumes from %s, want %s", fsm.PositionOf(m.ResumeFrom), done)
	}
}

// A client that resumes an ECMA-354 session holds its cross reference IDs.
func TestResumedSessionClaimsAtOnce(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Monitored("1000")
	open := &fsmpb.OpenSession{Identity: "app", Explicit: true}
	c := r.Attach(r.Open(open), "n-1")
	x := c.Start(&fsmpb.StartMonitor{Device: "1000"})
	told := c.Progress()

	open.Resume = c.Session
	r.Open(open)
	c = r.Attach(c.Session, "n-2")
	m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x)
	if !m.Claimed || fsm.PositionOf(m.ResumeFrom) != told {
		t.Errorf("claimed %v from %s, want true from %s", m.Claimed, fsm.PositionOf(m.ResumeFrom), told)
	}
	s, _ := r.M.View().Session(c.Session)
	if !s.Resuming || s.Resumed != 1 {
		t.Errorf("resuming %v, resumed %d times", s.Resuming, s.Resumed)
	}
	r.Wait(30_000)
	if _, ok := fsmtest.DataOf(r.M.View()).Monitors.Get(x); !ok {
		t.Error("the monitor ended as unclaimed")
	}
	// Started anew by who it is, not by its ID, it claims one by one.
	open.Resume = 0
	if fsmtest.AtHighest() { // a session is found by name only when it attaches
		open.Attach, open.Gone = &fsmpb.AttachSession{Node: "n1", Nonce: "n-3"}, []uint64{c.Attachment}
	}
	r.Open(open)
	r.Attach(c.Session, "n-3")
	if m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x); m.Claimed {
		t.Error("a session that was started anew claimed its monitors")
	}
}

func TestGapThatTheFeedLost(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{FeedRecords: 1024}}}})
	r.Monitored("1000")
	c := r.Connect("ts1", "n-1")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	c.Progress()
	r.In(func(t *machine.Layers) {
		for i := range 2000 {
			t.Txn.Emit(&fsmpb.Record{Switch: fmt.Sprint(i)})
		}
	})
	r.Seen = r.M.View().Feed().Last()
	c = r.Attach(c.Session, "n-2")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	got := r.Replies()[0].GetMonitor()
	if !got.GapLost || fsm.PositionOf(got.ResumeFrom) == (fsm.Position{}) {
		t.Errorf("answer %v doesn't tell that events of the gap are lost", got)
	}
}

func TestSnapshotResumeReplaysNothing(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Monitored("1000")
	open := &fsmpb.OpenSession{Identity: "ts1", SnapshotResume: true}
	c := r.Attach(r.Open(open), "n-1")
	x := c.Start(&fsmpb.StartMonitor{Device: "1000"})
	told := c.Progress()
	r.In(func(t *machine.Layers) { t.Txn.Emit(&fsmpb.Record{Switch: "pbx"}) })
	c = r.Attach(c.Session, "n-2")
	last := r.M.View().Feed().Last()
	if c.Start(&fsmpb.StartMonitor{Device: "1000"}) != x {
		t.Fatal("not claimed")
	}
	if m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x); fsm.PositionOf(m.ResumeFrom) != last {
		t.Errorf("resumes from %s, want %s (told up to %s)", fsm.PositionOf(m.ResumeFrom), last, told)
	}
}
