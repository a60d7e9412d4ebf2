package status

import (
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestFirstSentenceNamesASilentSwitch(t *testing.T) {
	const silent = "Switch pbx has been silent for 7.2s: events and requests wait for its response."
	link := func(node, state string, silentMS int64) *apipb.LinkInfo {
		return &apipb.LinkInfo{Switch: "pbx", Node: node, State: state, SilentMs: silentMS}
	}
	for name, c := range map[string]struct {
		links []*apipb.LinkInfo
		want  string
	}{
		"the active link":       {[]*apipb.LinkInfo{link("n1", "active", 7250), link("n1", "spare", 0)}, silent},
		"a spare and a standby": {[]*apipb.LinkInfo{link("n1", "active", 0), link("n1", "spare", 7250), link("n2", "standby", 7250)}, ""},
		"one separate server":   {[]*apipb.LinkInfo{link("n1", "active", 7250), link("n1", "active", 0)}, ""},
		"every separate server": {[]*apipb.LinkInfo{link("n1", "active", 9000), link("n1", "active", 7250)}, silent},
		"before a claim":        {[]*apipb.LinkInfo{link("n1", "standby", 7250), link("n1", "down", 0)}, silent},
		"a former leader's":     {[]*apipb.LinkInfo{link("n1", "active", 0), link("n2", "active", 7250)}, ""},
	} {
		s := &snapshot{leader: "n1", switches: []*apipb.SwitchStatus{{Name: "pbx"}}, links: c.links}
		if got := s.outageSentence(nil); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
	if got := judged(t, "", "pbx-silent").Survival.Text; got != silent {
		t.Errorf("the status has %q", got)
	}
}
