package active

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// A client that asks for thousands of monitors holds up neither one that asks for a few, nor
// what nobody waits for.
func TestClientsTakeTurns(t *testing.T) {
	m, index := fsm.New(), uint64(0)
	put := func(c *fsmpb.Command) uint64 {
		t.Helper()
		index++
		r, err := m.ApplyEntry(index, 1, &fsmpb.Entry{TimeMs: 1, Commands: []*fsmpb.Command{c}})
		if err != nil || r[0].Err != nil {
			t.Fatal(err, r)
		}
		return r[0].ID
	}
	put(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "sw"}}}})
	put(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsm.Link{Name: "l", Switch: "sw"}}}})
	put(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "sw", Link: "l", Node: "n", Term: 1}}})
	ask := func(client string, devices ...int) {
		session := put(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "sw", Identity: client}}})
		attachment := put(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: session, Nonce: client}}})
		for i, d := range devices {
			put(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{Session: session, Attachment: attachment, Ordinal: uint64(i + 1),
				Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: fmt.Sprint(d)}}}}})
		}
	}
	var thousands []int
	for d := range 3000 {
		thousands = append(thousands, 10_000+d)
	}
	ask("greedy", thousands...)
	var w worklist
	all := func(d *fsm.Device) bool { return !slices.Contains(w.devices, d.Id) }
	w.fill(m.View(), m.View().Unwatched("sw"), all)
	if n := len(w.devices); n != turnsAtOnce {
		t.Errorf("who comes now waits for %d devices", n)
	}
	ask("modest", 90_000, 90_001)
	w.devices = nil
	w.fill(m.View(), m.View().Unwatched("sw"), all)
	if got, want := w.devices[:5], []string{"10000", "90000", "10001", "90001", "10002"}; !slices.Equal(got, want) {
		t.Errorf("first come %v, want %v", got, want)
	}
	// Devices that nobody waits for are all taken at once.
	w.devices = nil
	w.fill(fsm.New().View(), m.View().Unwatched("sw"), all)
	if n := len(w.devices); n != 3002 {
		t.Errorf("%d devices that nobody waits for", n)
	}
}
