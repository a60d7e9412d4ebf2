package provision

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestDelegateIsNotAppliedBelowItsLevel(t *testing.T) {
	m := fsm.New()
	store(t, m, &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings(), Level: fsm.LevelDelegation - 1}}})
	client := &fsm.Client{Name: "crm", Tokens: []string{"crm"}, May: []string{"monitor", "delegate"}}
	plan := []step{{{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: client}}}}}
	if err := new(Setup).carry(t.Context(), m.View(), plan); err == nil || !strings.Contains(err.Error(), "client crm need feature level 13") {
		t.Errorf("got %v, want the level that it needs", err)
	}
}

func TestFreeSWITCHIsNotAppliedBelowItsLevel(t *testing.T) {
	m := fsm.New()
	store(t, m, &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings(), Level: fsm.LevelFreeSWITCH - 1}}})
	plan := []step{{{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "pbx", Protocol: "freeswitch"}}}}}}
	if err := new(Setup).carry(t.Context(), m.View(), plan); err == nil || !strings.Contains(err.Error(), "pbx needs feature level 13 for its protocol freeswitch") {
		t.Errorf("got %v, want the level that it needs", err)
	}
}

func TestHotStandbyIsNotAppliedDuringAHeldUpgrade(t *testing.T) {
	m := fsm.New()
	store(t, m, &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings(), Level: fsm.LevelOwnSubscriptions - 1}}})
	sw := &fsm.Switch{Name: "pbx", Protocol: "broadworks", Settings: []*fsmpb.Option{{Name: "hot_standby", Value: "true"}}}
	plan := []step{{{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: sw}}}}}
	if err := checkLevel(m.View(), plan); err == nil || !strings.Contains(err.Error(), "feature level 17 for hot_standby") {
		t.Errorf("got %v, want the level that it needs", err)
	}
}
