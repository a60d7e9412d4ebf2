package fsm

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

func newMendedStand(t *testing.T) *stand {
	r := newStand(t)
	r.in(func(t *txn) { t.level = levelMended })
	r.monitored("1000")
	r.verify("1000")
	return r
}

// opens is the first entry of a client's connection.
func opens(identity, nonce string) *fsmpb.OpenSession {
	return &fsmpb.OpenSession{Switch: "pbx", Identity: identity, Edition: 4, Attach: &fsmpb.AttachSession{Node: "n1", Nonce: nonce}}
}

// come has a connection open a session, and gives the client that is attached to it.
func (r *stand) come(o *fsmpb.OpenSession) *client {
	r.t.Helper()
	id := r.open(o)
	s, _ := r.m.View().Session(id)
	if s.GetNonce() != o.Attach.Nonce || s.Attachment == 0 {
		r.t.Fatalf("connection %s opened %v", o.Attach.Nonce, s)
	}
	return &client{r: r, session: s.Id, attachment: s.Attachment}
}

// held has a connection find all sessions of its name held. It may ask again.
func (r *stand) held(o *fsmpb.OpenSession) {
	r.t.Helper()
	res := r.refused(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: o}}, "operation", sessionHeld)
	if !res.Err.Held() || res.ID == 0 || res.ID > r.index {
		r.t.Fatalf("refused with %v", res)
	}
	o.Since = res.ID
}

func (c *client) answers() {
	c.r.t.Helper()
	c.r.ok(&fsmpb.Command{Kind: &fsmpb.Command_SessionProgress{SessionProgress: &fsmpb.SessionProgress{
		Items: []*fsmpb.SessionProgress_Item{{Session: c.session, Attachment: c.attachment, Answered: true}}}}})
}

func (c *client) leaves() {
	c.r.t.Helper()
	c.r.ok(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: c.session, Attachment: c.attachment}}})
}

func (c *client) attached() bool {
	s, _ := c.r.m.View().Session(c.session)
	return s.GetAttachment() == c.attachment
}

// resumes claims the monitor on 1000 and gives where its gap begins.
func (c *client) resumes() Position {
	c.r.t.Helper()
	c.r.take()
	c.start(&fsmpb.StartMonitor{Device: "1000"})
	m := c.r.replies()[0].GetMonitor()
	if !m.GetResumed() {
		c.r.t.Errorf("session %d had no monitor to claim", c.session)
	}
	return PositionOf(m.GetResumeFrom())
}

func (r *stand) happens() {
	r.in(func(t *txn) { t.emit(&Record{Switch: "pbx"}) })
}

// Two T-Servers of one name are there: neither gets the other's session.
func TestTwins(t *testing.T) {
	r := newMendedStand(t)
	a := r.come(opens("ts", "a"))
	b := opens("ts", "b")
	r.held(b)
	if s, _ := r.m.View().Session(a.session); s.Asked != r.index || r.m.View().Asked() != r.index {
		t.Errorf("the holder was asked at %d, want %d", s.Asked, r.index)
	}
	if held := Holders(r.m.View(), b); len(held) != 1 || held[0].Id != a.session {
		t.Errorf("waits for %v", held)
	}
	a.answers()
	if held := Holders(r.m.View(), b); len(held) != 0 {
		t.Errorf("still waits for %v", held)
	}
	b.Gone = []uint64{a.attachment} // the time was over, and the answer was first
	twin := r.come(b)
	if twin.session == a.session || !a.attached() {
		t.Fatal("a client that answered lost its session")
	}
	if again := r.come(b); *again != *twin {
		t.Errorf("the same entry gave %+v, then %+v", twin, again)
	}
	third := opens("ts", "c")
	r.held(third)
	if held := Holders(r.m.View(), third); len(held) != 2 {
		t.Errorf("a third one waits for %v", held)
	}
}

// A holder that shows no sign of life loses the session to one that asks, and to one only.
func TestSilentHolder(t *testing.T) {
	r := newMendedStand(t)
	old := r.come(opens("ts", "old"))
	old.start(&fsmpb.StartMonitor{Device: "1000"})
	told := old.progress()
	r.happens()
	a, b := opens("ts", "a"), opens("ts", "b")
	r.held(a)
	r.held(b)
	r.held(a) // too early
	a.Gone, b.Gone = []uint64{old.attachment}, []uint64{old.attachment}
	first := r.come(a)
	if first.session != old.session {
		t.Fatalf("got session %d, want %d", first.session, old.session)
	}
	if second := r.come(b); second.session == old.session || !first.attached() {
		t.Error("two clients got one session")
	}
	if from := first.resumes(); from != told {
		t.Errorf("told again from %s, want %s", from, told)
	}
}

// Whoever is known to have gone isn't waited for.
func TestHolderOfADeadNode(t *testing.T) {
	r := newMendedStand(t)
	old := r.come(opens("ts", "old"))
	o := opens("ts", "new")
	o.Gone = []uint64{old.attachment}
	if c := r.come(o); c.session != old.session {
		t.Errorf("got session %d, want %d", c.session, old.session)
	}
}

// Twins that lose their connections together may get each other's session: nothing may be
// missing for either. One that left long before isn't mistaken for the one that is back.
func TestTwinsComeBack(t *testing.T) {
	for name, apart := range map[string]int64{"together": 100, "one left before": 60_000} {
		t.Run(name, func(t *testing.T) {
			r := newMendedStand(t)
			a := r.come(opens("ts", "a"))
			a.start(&fsmpb.StartMonitor{Device: "1000"})
			o := opens("ts", "b")
			r.held(o)
			a.answers()
			b := r.come(o)
			b.start(&fsmpb.StartMonitor{Device: "1000"})
			b.progress()
			older := a.progress()
			a.leaves()
			r.happens()
			r.now += apart
			r.happens()
			newer := b.progress()
			b.leaves()
			r.happens()

			first := r.come(opens("ts", "c"))
			if first.session != b.session {
				t.Errorf("got session %d, want %d, which was left last", first.session, b.session)
			}
			want := newer
			if name == "together" {
				want = older
			}
			if from := first.resumes(); from != want {
				t.Errorf("the first is told again from %s, want %s", from, want)
			}
			o = opens("ts", "d")
			if name != "together" {
				r.held(o) // the first may have been the one that is back now
				first.answers()
			}
			second := r.come(o)
			if second.session != a.session {
				t.Errorf("got session %d, want %d", second.session, a.session)
			}
			if from := second.resumes(); from != older {
				t.Errorf("the second is told again from %s, want %s", from, older)
			}
			now := second.progress()
			second.leaves()
			o = opens("ts", "e")
			r.held(o)
			first.answers()
			if from := r.come(o).resumes(); from != now {
				t.Errorf("next time it is told again from %s, want %s", from, now)
			}
		})
	}
}

// A twin that stays away leaves its session behind. It isn't for the other one, which would
// be told again what it heard long ago.
func TestTwinStaysAway(t *testing.T) {
	r := newMendedStand(t)
	a := r.come(opens("ts", "a"))
	o := opens("ts", "b")
	r.held(o)
	a.answers()
	b := r.come(o)
	for _, c := range []*client{a, b} {
		c.start(&fsmpb.StartMonitor{Device: "1000"})
		c.progress()
		c.leaves()
	}
	back := r.come(opens("ts", "c"))
	back.resumes()
	r.happens()
	r.now += 60_000
	r.happens()
	told := back.progress()
	r.happens()
	o = opens("ts", "d")
	r.held(o) // the end of its connection comes after it
	back.leaves()
	again := r.come(o)
	if again.session != back.session {
		t.Errorf("got session %d, want %d", again.session, back.session)
	}
	if from := again.resumes(); from != told {
		t.Errorf("told again from %s, want %s", from, told)
	}
}

// What a client had monitored on an earlier connection, and doesn't want any more, says nothing of how far it was told.
func TestTwinsWithALeftOverMonitor(t *testing.T) {
	r := newMendedStand(t)
	r.in(func(t *txn) { t.level = LevelCisco })
	r.monitored("1001")
	r.verify("1001")
	a := r.come(opens("ts", "a"))
	a.start(&fsmpb.StartMonitor{Device: "1000"})
	a.start(&fsmpb.StartMonitor{Device: "1001"})
	a.progress()
	a.leaves()
	a = r.come(opens("ts", "b"))
	a.resumes()
	o := opens("ts", "c")
	r.held(o)
	a.answers()
	b := r.come(o)
	b.start(&fsmpb.StartMonitor{Device: "1000"})
	r.happens()
	r.now += 20_000
	r.happens()
	told := a.progress()
	b.progress()
	a.leaves()
	b.leaves()
	r.happens()
	if from := r.come(opens("ts", "d")).resumes(); from.Before(told) {
		t.Errorf("told again from %s, and it had been told up to %s", from, told)
	}
}

// An association is told its session's ID before it needs one: it takes up there what its
// client left on another.
func TestAssociationTakesUpASession(t *testing.T) {
	r := newMendedStand(t)
	start := func(nonce string) *fsmpb.OpenSession {
		o := &fsmpb.OpenSession{Identity: "app", Explicit: true}
		own := r.open(o)
		o = opens("app", nonce)
		o.Explicit, o.Own = true, own
		return o
	}
	a, spare, unused := start("a"), start("b"), start("c")
	if a.Own == spare.Own || spare.Own == unused.Own {
		t.Fatal("two associations were told one ID")
	}
	one := r.come(a)
	x := one.start(&fsmpb.StartMonitor{Device: "1000"})
	router := one.register("")
	r.in(func(t *txn) {
		g, _ := t.registrations.get(router)
		g = proto.CloneOf(g)
		g.Pending = false
		t.registrations.put(g)
	})
	told := one.progress()
	one.leaves()
	r.happens()
	two := r.come(spare)
	if two.session != spare.Own {
		t.Errorf("attached to %d, and was told %d", two.session, spare.Own)
	}
	if from := two.resumes(); from != told {
		t.Errorf("told again from %s, want %s", from, told)
	}
	if m, _ := r.m.View().monitors.get(x); m.GetSession() != two.session {
		t.Errorf("the monitor is %v", m)
	}
	if got := two.register(""); got != router {
		t.Errorf("registered as %d, want %d", got, router)
	}
	if _, ok := r.m.View().Session(one.session); ok {
		t.Error("the session that was taken up lives on")
	}
	r.ok(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: unused.Own}}})
	if _, ok := r.m.View().Session(unused.Own); ok {
		t.Error("the session of an association that is over lives on")
	}
	if res := r.ok(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: unused}}); res.ID != 0 {
		t.Errorf("a session that is over was opened as %d", res.ID)
	}
}

// The first twin's command is committed, its answer is lost, and it comes again: the other
// one's session stays free.
func TestTwinComesBackTwice(t *testing.T) {
	r := newMendedStand(t)
	a := r.come(opens("ts", "a"))
	o := opens("ts", "b")
	r.held(o)
	a.answers()
	b := r.come(o)
	a.progress()
	b.progress()
	a.leaves()
	b.leaves()
	r.happens()
	back := &fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: opens("ts", "c")}}
	first, second := r.ok(proto.CloneOf(back)), r.ok(proto.CloneOf(back))
	n := 0
	for s := range r.m.View().Sessions() {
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
	r := newMendedStand(t)
	node := func(boot string) {
		r.ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", BootId: boot, Level: MaxLevel}}}})
	}
	node("b1")
	o := opens("ts", "a")
	o.Attach.Node = "n1"
	a := r.come(o)
	node("b1")
	if s, _ := r.m.View().Session(a.session); s.Attachment == 0 {
		t.Error("free while its process lives")
	}
	node("b2")
	if s, _ := r.m.View().Session(a.session); s.Attachment != 0 {
		t.Error("still held")
	}
}

// A client leaves a connection whose command is still on its way. That command takes up the session
// after the client's next connection has asked the holders.
func TestAttachmentIsNoSignOfLife(t *testing.T) {
	for name, c := range map[string]struct {
		then  func(*client, *fsmpb.OpenSession)
		takes bool
	}{
		"it is detached":   {func(late *client, _ *fsmpb.OpenSession) { late.leaves() }, true},
		"its time is over": {func(late *client, o *fsmpb.OpenSession) { o.Gone = append(o.Gone, late.attachment) }, true},
		"it answers":       {func(late *client, _ *fsmpb.OpenSession) { late.answers() }, false},
		"its queued request is committed": {func(late *client, o *fsmpb.OpenSession) {
			late.start(&fsmpb.StartMonitor{Device: "1000"})
			late.r.held(o)
			late.leaves()
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newMendedStand(t)
			r.in(func(t *txn) { t.level = LevelHolders })
			old := r.come(opens("ts", "old"))
			old.start(&fsmpb.StartMonitor{Device: "1000"})
			left, next := opens("ts", "left"), opens("ts", "next")
			r.held(left)
			r.held(next)
			left.Gone, next.Gone = []uint64{old.attachment}, []uint64{old.attachment}
			late := r.come(left)
			if v := r.m.View(); len(Holders(v, next)) != 1 || !v.NeedsProbe(Holders(v, next)[0]) {
				t.Fatalf("the next connection waits for %v, want the new holder, not yet asked", Holders(v, next))
			}
			if r.held(next); r.m.View().Asked() != r.index {
				t.Errorf("holders were last asked at %d, want %d", r.m.View().Asked(), r.index)
			}
			c.then(late, next)
			if took := r.come(next).session == old.session; took != c.takes {
				t.Errorf("the next connection took up the session: %t, want %t", took, c.takes)
			}
		})
	}
}
