package operator

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/group/instant"
	"github.com/holdline/holdline/linkd/provision"
)

func TestApplyWarnsBeforeItDeletesCallRecords(t *testing.T) {
	p := instant.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1001")
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: instant.Switch}}}}})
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
