package appevent

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestWithheldNumbersAreHidden(t *testing.T) {
	call := func(caller string, dn bool, c *fsmpb.CallRecord) *fsmpb.CallRecord {
		c.Sequence, c.Ended, c.CallingName, c.HungUpBy = 3, true, "Pat", caller
		c.Parties = []*fsmpb.CallParty{{Device: caller, Dn: dn, Agent: "agent" + caller, Joined: 1}, {Device: "1002", Dn: true, Joined: 2}}
		return c
	}
	for name, c := range map[string]struct {
		call   *fsmpb.CallRecord
		viewer Viewer
		shown  bool
	}{
		"identified external caller":      {call("555", false, &fsmpb.CallRecord{Calling: "555", Withheld: []string{"555"}}), Viewer{}, false},
		"caller named by its connection":  {call("555", false, &fsmpb.CallRecord{CallingWithheld: true}), Viewer{}, false},
		"DN, for the called DN's client":  {call("555", true, &fsmpb.CallRecord{Calling: "555", CallingWithheld: true}), Viewer{Rights: []string{"1002"}}, false},
		"DN, for the called DN's desktop": {call("555", true, &fsmpb.CallRecord{Calling: "555", Withheld: []string{"555"}}), Viewer{Devices: []string{"1002"}}, false},
		"number that a filter names":      {call("555", true, &fsmpb.CallRecord{Calling: "555", Withheld: []string{"555"}}), Viewer{Devices: []string{"555"}}, false},
		"number that is only monitored":   {call("555", true, &fsmpb.CallRecord{Calling: "555", Withheld: []string{"555"}}), Viewer{}, false},
		"DN, for its own client":          {call("555", true, &fsmpb.CallRecord{Calling: "555", Withheld: []string{"555"}}), Viewer{Rights: []string{"555"}}, true},
	} {
		got := c.viewer.Call(fsm.New().View(), c.call)
		text, _ := json.Marshal(got)
		if strings.Contains(string(text), "555") != c.shown || got.Calling+got.CallingName != "" || !got.CallingWithheld {
			t.Errorf("%s: %s", name, text)
		}
	}
}

func TestCallerWhoJoinedAfterTheViewerLeftIsHidden(t *testing.T) {
	c := &fsmpb.CallRecord{Sequence: 6, Ended: true, Calling: "555", CallingName: "Pat", Parties: []*fsmpb.CallParty{
		{Device: "1002", Dn: true, Joined: 1, Left: 3}, {Device: "555", Joined: 5, Left: 6},
	}}
	if got := (Viewer{Rights: []string{"1002"}}).Call(fsm.New().View(), c); got.Calling+got.CallingName != "" {
		t.Errorf("got %+v", got)
	}
}

func TestCursorSurvivesItsText(t *testing.T) {
	for _, want := range []Cursor{{}, {Origin: 1<<64 - 1, Number: 7}, {Origin: 28, Number: 7, Started: true}} {
		if got, ok := ParseCursor(want.String()); !ok || got != want {
			t.Errorf("%s: got %+v", want, got)
		}
	}
	for _, text := range []string{"", "7", "a-", "a--1", "a-1-2", "a-99999999999999999999"} {
		if _, ok := ParseCursor(text); ok {
			t.Errorf("%q is accepted", text)
		}
	}
}
