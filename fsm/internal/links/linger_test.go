package links_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestLinger(t *testing.T) {
	gone := `link one up false
		status partiallyDisabled`
	ended := `1 connectioncleared* A | A=null B=connected
		1 connectioncleared* B | B=null`
	for name, c := range map[string]struct {
		option     string
		pass       int64
		down, over string
	}{
		"before its end": {"", links.DefaultLinger - 1, gone, ""},
		"at its end":     {"", links.DefaultLinger, gone, ended},
		"not at all":     {"0", 0, gone + "\n" + ended, ""},
		"own time":       {"1m30s", 90 * state.Second, gone, ended},
		"own time, yet":  {"1m30s", 90*state.Second - 1, gone, ""},
		"for ever":       {"forever", 365 * 24 * state.Hour, gone, ""},
		"nonsense":       {"soon", links.DefaultLinger, gone, ended},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.Connected(t).Lingering(c.option).Down()
			r.Want(c.down)
			r.Pass(c.pass).Want(c.over)
			r.Check()
		})
	}
}

// A link that returns in time ends the linger: its calls go on, unverified until
// they are compared.
func TestLinger_LinkReturns(t *testing.T) {
	r := fsmtest.Connected(t).Down().Pass(links.DefaultLinger - 1)
	r.Claim("two")
	r.Seen()
	r.Pass(state.Hour).Pass(state.Hour).Want("")
	if c, ok := fsmtest.Live(r.M).Call(1); !ok || c.Epoch == r.Epoch {
		t.Errorf("call %v, want it unverified", c)
	}
	if _, ok := fsm.NextDeadline(fsmtest.Live(r.M)); ok {
		t.Error("a deadline is left")
	}
}

// A call that is found alive after its linger is a new one, linked to the old; what
// the link says of it before it was found changes nothing.
func TestLinger_FoundAlive(t *testing.T) {
	r := fsmtest.Connected(t).Down().Pass(links.DefaultLinger + 3*state.Hour)
	r.Claim("one")
	r.Seen()
	r.Say(`A: Held x/A`)
	r.Want("")
	r.Snapshot("A", r.Ordinal, "x:hold calling=A called=B parties=A:hold,B:connected")
	r.Want(`2 unsynced A null>hold
		2 originated* A | A=connected
		2 held* A | A=hold
		2 unsynced B null>connected
		2 delivered* B | A=hold B=alerting
		2 established* B | A=hold B=connected`)
	if c, _ := fsmtest.Live(r.M).Call(2); c.GetLinkedTo() != 1 {
		t.Errorf("linked to call %d", c.GetLinkedTo())
	}
	r.Snapshot("B", r.Ordinal, "x:connected calling=A called=B parties=A:hold,B:connected")
	r.Want("")
	// Compared with the switch, it has its usual time to be remembered left.
	if sw, _ := fsmtest.Live(r.M).Switch("pbx"); sw.Lingered {
		t.Error("the switch still counts as one whose calls ended unseen")
	}
	r.Pass(fsmtest.Data(r.M).Settings.TombstoneMs)
	if n := fsmtest.Data(r.M).Tombstones.Len(); n != 0 {
		t.Errorf("%d ended calls are remembered", n)
	}
}

// The name alone doesn't link calls: another device's call under it is another one.
func TestLinger_NameUsedAgain(t *testing.T) {
	r := fsmtest.Connected(t, "C", "D").Down().Pass(links.DefaultLinger)
	r.Claim("one")
	r.Seen()
	r.Snapshot("C", r.Ordinal, "x:connected calling=D called=C parties=C:connected,D:connected")
	if c, ok := fsmtest.Live(r.M).Call(2); !ok || c.LinkedTo != 0 {
		t.Errorf("call %v", c)
	}
}

// Many calls end in parts, so that no entry holds up the log; a link that returns in
// between keeps the rest.
func TestLinger_ManyCalls(t *testing.T) {
	const n = 2*state.BatchLimit + 10
	r := fsmtest.NewRig(t, "A")
	for i := range n {
		r.Say(fmt.Sprintf("A: Queued q%d/A calling=%d called=A", i, 5000+i))
	}
	live := func() (n int) {
		for range fsmtest.Live(r.M).Calls() {
			n++
		}
		return n
	}
	r.Down().Pass(links.DefaultLinger - 1)
	r.Now++
	expire := func() {
		d, _ := fsm.NextDeadline(fsmtest.Live(r.M))
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
	}
	expire()
	if got := live(); got != n-state.BatchLimit {
		t.Fatalf("%d calls after the first part", got)
	}
	expire()
	r.Claim("one")
	r.Pass(0)
	if got := live(); got != n-2*state.BatchLimit {
		t.Errorf("%d calls after the link returned, want the rest", got)
	}
	if c := fsmtest.Data(r.M).Counters.Lingered; c != 2*state.BatchLimit {
		t.Errorf("%d counted", c)
	}
}

func TestParseLinger(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "30s": 30_000, "1m0s": 60_000, "1h2m3s4ms": 3_723_004, "forever": fsm.LingerForever, "168h": 7 * 24 * state.Hour,
	} {
		if got, ok := fsm.ParseLinger(text); !ok || got != want {
			t.Errorf("%s: %d %v", text, got, ok)
		}
	}
	for _, text := range []string{"", "30", "s", "-1s", "1.5s", "1d", "169h", "168h1s", "99999999999h", "3s 4s", "+1s"} {
		if got, ok := fsm.ParseLinger(text); ok {
			t.Errorf("%q is %d", text, got)
		}
	}
}

// A call that begins before clients are served, after a switch was without a link, is
// late.
func TestLateCalls(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B").Down()
	r.Claim("two")
	r.Say(`A: Originated x/A calling=A called=B`)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{Switch: "pbx", Epoch: r.Epoch}}})
	r.Say(`B: Originated y/B calling=B called=A`)
	late, _ := fsmtest.Live(r.M).CallByName("two", "x")
	prompt, _ := fsmtest.Live(r.M).CallByName("two", "y")
	if !late.GetLate() || prompt.GetLate() {
		t.Errorf("late %v, prompt %v", late.GetLate(), prompt.GetLate())
	}
}
