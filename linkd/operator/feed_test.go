package operator

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/trace"
)

// Whoever asks for the past gets all of it, and waits for others; one who leaves isn't waited for.
func TestThePastIsReadInTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, apply := newMachine(t, 1)
		apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel}}})
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
		apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "a"}}})
		for i := range 3 * part {
			apply(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: 1, Node: "n1", Nonce: fmt.Sprint(i)}}})
		}
		s := New(Options{Replica: fixed{m}})
		feed := m.View().Feed()
		read := func(ctx context.Context) (n int) {
			at, err := s.readFeed(ctx, feed, feed.Floor(), everyRecord, func(*fsm.Record) bool { n++; return true })
			if err == nil && at != feed.Last() {
				t.Errorf("read up to %v of %v", at, feed.Last())
			}
			return n
		}
		if n := read(t.Context()); n != feed.Len() || n < 3*part || feed.Behind(feed.Floor()) != n {
			t.Errorf("read %d records of %d", n, feed.Len())
		}
		s.feedTurn <- struct{}{} // somebody reads
		ctx, cancel := context.WithCancel(t.Context())
		got := make(chan int)
		go func() { got <- read(ctx) }()
		synctest.Wait()
		cancel()
		if n := <-got; n != 0 {
			t.Errorf("read %d records while somebody else did", n)
		}
	})
}

func TestNumbersInTexts(t *testing.T) {
	mask := trace.Mask{Own: func(string) string { return "" }}
	const number, dialled = "0170 666 1237", "+49 (170) 666-12"
	for text, want := range map[string]string{
		"call from " + number + " at 1000": "call from " + mask.Device(number) + " at 1000", "dial 10.0.0.1:40112: refused": "dial 10.0.0.1:40112: refused", dialled: mask.Device(dialled),
	} {
		if got := hideNumbers(text, mask); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}
