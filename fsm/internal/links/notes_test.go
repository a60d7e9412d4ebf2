package links_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestNotes(t *testing.T) {
	r := fsmtest.NewRig(t, "B")
	put := func(pairs ...string) {
		f := &fsmpb.Fact{Event: "always the same", Part: 1}
		for i := 0; i < len(pairs); i += 2 {
			f.Notes = append(f.Notes, &fsmpb.Note{Switch: "other", Key: pairs[i], Value: []byte(pairs[i+1])})
		}
		r.Fact(f)
	}
	expect := func(when string, m *fsm.Machine, want string) {
		t.Helper()
		got := ""
		for n := range m.View().Notes("pbx") {
			got += fmt.Sprintf("%s=%s ", n.Key, m.View().Note("pbx", n.Key))
		}
		if got != want {
			t.Errorf("%s: notes %.80q, want %q", when, got, want)
		}
	}
	if fsmtest.Data(r.M).Level < state.LevelNotes {
		put("a", "0")
		expect("below the level", r.M, "")
	}
	r.Raise(state.LevelNotes)
	put("b", "1", "a", "2", "c", "3", "d", "4", "", "5")
	r.Claim("two")
	put("a", "6", "c", "", "d", string(make([]byte, fsm.MaxNoteBytes+1)))
	expect("after a claim", r.M, "a=6 b=1 ")

	var snapshot bytes.Buffer
	restored := fsm.New()
	if err := r.M.View().WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	if err := restored.Restore(&snapshot); err != nil {
		t.Fatal(err)
	}
	expect("from a Raft snapshot", restored, "a=6 b=1 ")

	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_DeleteSwitch{DeleteSwitch: &fsmpb.DeleteSwitch{Name: "pbx"}}})
	expect("without the switch", r.M, "")
}
