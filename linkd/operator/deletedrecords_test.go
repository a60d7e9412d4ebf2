package operator

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/operator/provision"
)

func TestApplyWarnsBeforeItDeletesCallRecords(t *testing.T) {
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1001")
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: grouptest.Switch}}}}})
	p.Watch("1001")
	for _, typ := range []fsmpb.EventType{fsmpb.EventType_DELIVERED, fsmpb.EventType_CONNECTION_CLEARED} {
		p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{Type: typ, Via: "1001", Subject: &fsmpb.SwitchConn{Call: "x", Device: "1001"}}}})
	}
	for want, change := range map[string]func(*config.Shared){
		"":               func(s *config.Shared) { s.Switches[0].Site = "east" },
		"removing":       func(s *config.Shared) { s.Switches[0].Name = "pxb" },
		"call_retention": func(s *config.Shared) { s.Timers.CallRetention = time.Hour },
	} {
		to := provision.Of(p.View())
		change(to)
		got := strings.Join(deletedRecords(p.View(), provision.Of(p.View()), to), "; ")
		if first, _, _ := strings.Cut(got, " "); first != want {
			t.Errorf("the warning is %q, want one about %q", got, want)
		}
	}
}

// Before a switch or a client is removed operators are told what that takes away.
func TestWhatIsLost(t *testing.T) {
	m := machine(t, nil, "ts")
	remove := config.Change{Action: "remove", What: `switch "pbx"`}
	if got := loses(m.View(), remove); got != "" {
		t.Errorf("nobody is connected: %q", got)
	}
	if _, err := m.ApplyEntry(100, 1, &fsmpb.Entry{TimeMs: 1, Level: 1, Commands: []*fsmpb.Command{
		{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: 1, Node: "n1", Nonce: "x"}}}}}); err != nil {
		t.Fatal(err)
	}
	if got := loses(m.View(), remove); got != "it has 0 active calls and 1 clients, which lose service" {
		t.Errorf("got %q", got)
	}
}
