package sessions_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

func newSharedStand(t *testing.T) *fsmtest.Stand {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelSharedIdentity })
	r.Monitored("1000")
	r.Verify("1000")
	return r
}

// opens is the first entry of a client's connection.
func opens(identity, nonce string) *fsmpb.OpenSession {
	return &fsmpb.OpenSession{Switch: "pbx", Identity: identity, Edition: 4, Attach: &fsmpb.AttachSession{Node: "n1", Nonce: nonce}}
}

// Two T-Servers of one name are there: neither gets the other's session.
func TestHAPeers(t *testing.T) {
	r := newSharedStand(t)
	a := r.Come(opens("ts", "a"))
	b := opens("ts", "b")
	r.Held(b)
	if s, _ := r.M.View().Session(a.Session); s.Asked != r.Index || r.M.View().Asked() != r.Index {
		t.Errorf("the holder was asked at %d, want %d", s.Asked, r.Index)
	}
	if held := fsm.Holders(r.M.View(), b); len(held) != 1 || held[0].Id != a.Session {
		t.Errorf("waits for %v", held)
	}
	a.Answers()
	if held := fsm.Holders(r.M.View(), b); len(held) != 0 {
		t.Errorf("still waits for %v", held)
	}
	b.Gone = []uint64{a.Attachment} // the time was over, and the answer was first
	peer := r.Come(b)
	if peer.Session == a.Session || !a.Attached() {
		t.Fatal("a client that answered lost its session")
	}
	if again := r.Come(b); *again != *peer {
		t.Errorf("the same entry gave %+v, then %+v", peer, again)
	}
	third := opens("ts", "c")
	r.Held(third)
	if held := fsm.Holders(r.M.View(), third); len(held) != 2 {
		t.Errorf("a third one waits for %v", held)
	}
}

// A holder that shows no sign of life loses the session to one that asks, and to one only.
func TestSilentHolder(t *testing.T) {
	r := newSharedStand(t)
	old := r.Come(opens("ts", "old"))
	old.Start(&fsmpb.StartMonitor{Device: "1000"})
	told := old.Progress()
	r.Happens()
	a, b := opens("ts", "a"), opens("ts", "b")
	r.Held(a)
	r.Held(b)
	r.Held(a) // too early
	a.Gone, b.Gone = []uint64{old.Attachment}, []uint64{old.Attachment}
	first := r.Come(a)
	if first.Session != old.Session {
		t.Fatalf("got session %d, want %d", first.Session, old.Session)
	}
	if second := r.Come(b); second.Session == old.Session || !first.Attached() {
		t.Error("two clients got one session")
	}
	if from := first.Resumes(); from != told {
		t.Errorf("told again from %s, want %s", from, told)
	}
}

// Whoever is known to have gone isn't waited for.
func TestHolderOfADeadNode(t *testing.T) {
	r := newSharedStand(t)
	old := r.Come(opens("ts", "old"))
	o := opens("ts", "new")
	o.Gone = []uint64{old.Attachment}
	if c := r.Come(o); c.Session != old.Session {
		t.Errorf("got session %d, want %d", c.Session, old.Session)
	}
}

// HA peers that lose their connections together may get each other's session: nothing may be
// missing for either. One that left long before isn't mistaken for the one that is back.
func TestHAPeersComeBack(t *testing.T) {
	for name, apart := range map[string]int64{"together": 100, "one left before": 60_000} {
		t.Run(name, func(t *testing.T) {
			r := newSharedStand(t)
			a := r.Come(opens("ts", "a"))
			a.Start(&fsmpb.StartMonitor{Device: "1000"})
			o := opens("ts", "b")
			r.Held(o)
			a.Answers()
			b := r.Come(o)
			b.Start(&fsmpb.StartMonitor{Device: "1000"})
			b.Progress()
			older := a.Progress()
			a.Leaves()
			r.Happens()
			r.Now += apart
			r.Happens()
			newer := b.Progress()
			b.Leaves()
			r.Happens()

			first := r.Come(opens("ts", "c"))
			if first.Session != b.Session {
				t.Errorf("got session %d, want %d, which was left last", first.Session, b.Session)
			}
			want := newer
			if name == "together" {
				want = older
			}
			if from := first.Resumes(); from != want {
				t.Errorf("the first is told again from %s, want %s", from, want)
			}
			o = opens("ts", "d")
			if name != "together" {
				r.Held(o) // the first may have been the one that is back now
				first.Answers()
			}
			second := r.Come(o)
			if second.Session != a.Session {
				t.Errorf("got session %d, want %d", second.Session, a.Session)
			}
			if from := second.Resumes(); from != older {
				t.Errorf("the second is told again from %s, want %s", from, older)
			}
			now := second.Progress()
			second.Leaves()
			o = opens("ts", "e")
			r.Held(o)
			first.Answers()
			if from := r.Come(o).Resumes(); from != now {
				t.Errorf("next time it is told again from %s, want %s", from, now)
			}
		})
	}
}

// An HA peer that stays away leaves its session behind. It isn't for the other one, which would
// be told again what it heard long ago.
func TestHAPeerStaysAway(t *testing.T) {
	r := newSharedStand(t)
	a := r.Come(opens("ts", "a"))
	o := opens("ts", "b")
	r.Held(o)
	a.Answers()
	b := r.Come(o)
	for _, c := range []*fsmtest.Client{a, b} {
		c.Start(&fsmpb.StartMonitor{Device: "1000"})
		c.Progress()
		c.Leaves()
	}
	back := r.Come(opens("ts", "c"))
	back.Resumes()
	r.Happens()
	r.Now += 60_000
	r.Happens()
	told := back.Progress()
	r.Happens()
	o = opens("ts", "d")
	r.Held(o) // the end of its connection comes after it
	back.Leaves()
	again := r.Come(o)
	if again.Session != back.Session {
		t.Errorf("got session %d, want %d", again.Session, back.Session)
	}
	if from := again.Resumes(); from != told {
		t.Errorf("told again from %s, want %s", from, told)
	}
}

// What a client had monitored on an earlier connection, and doesn't want any more, says nothing of how far it was told.
func TestHAPeersWithALeftOverMonitor(t *testing.T) {
	r := newSharedStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelCisco })
	r.Monitored("1001")
	r.Verify("1001")
	a := r.Come(opens("ts", "a"))
	a.Start(&fsmpb.StartMonitor{Device: "1000"})
	a.Start(&fsmpb.StartMonitor{Device: "1001"})
	a.Progress()
	a.Leaves()
	a = r.Come(opens("ts", "b"))
	a.Resumes()
	o := opens("ts", "c")
	r.Held(o)
	a.Answers()
	b := r.Come(o)
	b.Start(&fsmpb.StartMonitor{Device: "1000"})
	r.Happens()
	r.Now += 20_000
	r.Happens()
	told := a.Progress()
	b.Progress()
	a.Leaves()
	b.Leaves()
	r.Happens()
	if from := r.Come(opens("ts", "d")).Resumes(); from.Before(told) {
		t.Errorf("told again from %s, and it had been told up to %s", from, told)
	}
}

// An association is told its session's ID before it needs one: it takes up there what its
// client left on another.
func TestAssociationTakesUpASession(t *testing.T) {
	r := newSharedStand(t)
	start := func(nonce string) *fsmpb.OpenSession {
		o := &fsmpb.OpenSession{Identity: "app", Explicit: true}
		own := r.Open(o)
		o = opens("app", nonce)
		o.Explicit, o.Own = true, own
		return o
	}
	a, spare, unused := start("a"), start("b"), start("c")
	if a.Own == spare.Own || spare.Own == unused.Own {
		t.Fatal("two associations were told one ID")
	}
	one := r.Come(a)
	x := one.Start(&fsmpb.StartMonitor{Device: "1000"})
	router := one.Register("")
	r.In(func(t *machine.Layers) {
		g, _ := t.Txn.Registrations.Get(router)
		g = proto.CloneOf(g)
		g.Pending = false
		t.Store.Writers().Registrations.Put(g)
	})
	told := one.Progress()
	one.Leaves()
	r.Happens()
	two := r.Come(spare)
	if two.Session != spare.Own {
		t.Errorf("attached to %d, and was told %d", two.Session, spare.Own)
	}
	if from := two.Resumes(); from != told {
		t.Errorf("told again from %s, want %s", from, told)
	}
	if m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x); m.GetSession() != two.Session {
		t.Errorf("the monitor is %v", m)
	}
	if got := two.Register(""); got != router {
		t.Errorf("registered as %d, want %d", got, router)
	}
	if _, ok := r.M.View().Session(one.Session); ok {
		t.Error("the session that was taken up lives on")
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: unused.Own}}})
	if _, ok := r.M.View().Session(unused.Own); ok {
		t.Error("the session of an association that is over lives on")
	}
	if res := r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: unused}}); res.ID != 0 {
		t.Errorf("a session that is over was opened as %d", res.ID)
	}
}

// The first peer's command is committed, its answer is lost, and it comes again: the other
// one's session stays free.
func TestHAPeerComesBackTwice(t *testing.T) {
	r := newSharedStand(t)
	a := r.Come(opens("ts", "a"))
	o := opens("ts", "b")
	r.Held(o)
	a.Answers()
	b := r.Come(o)
	a.Progress()
	b.Progress()
	a.Leaves()
	b.Leaves()
	r.Happens()
	back := &fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: opens("ts", "c")}}
	first, second := r.Ok(proto.CloneOf(back)), r.Ok(proto.CloneOf(back))
	n := 0
	for s := range r.M.View().Sessions() {
		if s.Nonce == "c" {
			n++
		}
	}
	if first.ID != second.ID || n != 1 {
		t.Errorf("session %d, then %d; %d sessions have the connection", first.ID, second.ID, n)
	}
}

// What was attached to a node's last process is free when the next one is there.
func TestHoldersNodeIsStartedAnew(t *testing.T) {
	r := newSharedStand(t)
	node := func(boot string) {
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", BootId: boot, Level: fsm.MaxLevel}}}})
	}
	node("b1")
	o := opens("ts", "a")
	o.Attach.Node = "n1"
	a := r.Come(o)
	node("b1")
	if s, _ := r.M.View().Session(a.Session); s.Attachment == 0 {
		t.Error("free while its process lives")
	}
	node("b2")
	if s, _ := r.M.View().Session(a.Session); s.Attachment != 0 {
		t.Error("still held")
	}
}

// A client leaves a connection whose command is still on its way. That command takes up the session
// after the client's next connection has asked the holders.
func TestAttachmentIsNoSignOfLife(t *testing.T) {
	for name, c := range map[string]struct {
		then  func(*fsmtest.Client, *fsmpb.OpenSession)
		takes bool
	}{
		"it is detached":   {func(late *fsmtest.Client, _ *fsmpb.OpenSession) { late.Leaves() }, true},
		"its time is over": {func(late *fsmtest.Client, o *fsmpb.OpenSession) { o.Gone = append(o.Gone, late.Attachment) }, true},
		"it answers":       {func(late *fsmtest.Client, _ *fsmpb.OpenSession) { late.Answers() }, false},
		"its queued request is committed": {func(late *fsmtest.Client, o *fsmpb.OpenSession) {
			late.Start(&fsmpb.StartMonitor{Device: "1000"})
			late.R.Held(o)
			late.Leaves()
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSharedStand(t)
			r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelHolders })
			old := r.Come(opens("ts", "old"))
			old.Start(&fsmpb.StartMonitor{Device: "1000"})
			left, next := opens("ts", "left"), opens("ts", "next")
			r.Held(left)
			r.Held(next)
			left.Gone, next.Gone = []uint64{old.Attachment}, []uint64{old.Attachment}
			late := r.Come(left)
			if v := r.M.View(); len(fsm.Holders(v, next)) != 1 || !v.NeedsProbe(fsm.Holders(v, next)[0]) {
				t.Fatalf("the next connection waits for %v, want the new holder, not yet asked", fsm.Holders(v, next))
			}
			if r.Held(next); r.M.View().Asked() != r.Index {
				t.Errorf("holders were last asked at %d, want %d", r.M.View().Asked(), r.Index)
			}
			c.then(late, next)
			if took := r.Come(next).Session == old.Session; took != c.takes {
				t.Errorf("the next connection took up the session: %t, want %t", took, c.takes)
			}
		})
	}
}

// The peers' node dies before they have confirmed anything. A device's events from before both of its
// monitors are in their snapshots.
func TestHAPeersReplayNothingFromBeforeTheirMonitors(t *testing.T) {
	r := newSharedStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	r.Monitored("1001")
	r.Verify("1001")
	a, second := r.Come(opens("ts", "a")), opens("ts", "b")
	r.Held(second)
	a.Answers()
	b := r.Come(second)
	a.Start(&fsmpb.StartMonitor{Device: "1000"})
	b.Start(&fsmpb.StartMonitor{Device: "1000"})
	start := func(c *fsmtest.Client) *fsm.Monitor {
		xref := c.Start(&fsmpb.StartMonitor{Device: "1001"})
		m, _ := r.M.View().Monitor(xref)
		return m
	}
	first := start(a)
	start(b)
	a.Leaves()
	b.Leaves()
	for _, nonce := range []string{"c", "d"} {
		m := start(r.Come(opens("ts", nonce)))
		if got, want := fsm.PositionOf(m.ResumeFrom), fsm.PositionOf(first.Started); got != want {
			t.Errorf("connection %s replays from %v, want the earlier monitor's start %v", nonce, got, want)
		}
	}
}
