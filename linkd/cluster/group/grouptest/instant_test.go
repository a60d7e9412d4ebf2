package grouptest

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/clock"
)

func pbx(name string) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: name}}}}
}

func TestMembersHaveOneLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(clock.Monotonic())
		a, b := l.Join(func(err error) { t.Error(err) }), l.Join(func(err error) { t.Error(err) })
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go a.Run(ctx)
		go b.Run(ctx)
		has := func(m *Member, sw string) bool { _, ok := m.View().Switch(sw); return ok }
		l.Put(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings()}}})

		a.Lag(time.Second)
		began := time.Now()
		if _, err := a.Propose(ctx, pbx("late")); err != nil || time.Since(began) != time.Second {
			t.Errorf("an entry took %v, %v", time.Since(began), err)
		}
		a.Lag(0)

		b.Deafen()
		if _, err := a.Propose(ctx, pbx("missed")); err != nil || has(b, "missed") || !has(a, "missed") {
			t.Errorf("a deaf member heard %v, the other %v: %v", has(b, "missed"), has(a, "missed"), err)
		}
		if b.Hear(); !has(b, "missed") {
			t.Error("a member that hears again didn't read what it missed")
		}

		a.Mute(true)
		go func() { _, _ = a.Propose(ctx, pbx("said")) }()
		if time.Sleep(time.Minute); has(b, "said") {
			t.Error("something of a mute member got into the log")
		}
		a.Mute(false)
		if time.Sleep(time.Second); !has(b, "said") { // it is said again after a while
			t.Error("what waited didn't get into the log")
		}
	})
}
