package xsiviews

import (
	"maps"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
	"google.golang.org/protobuf/testing/protocmp"
)

func TestNotesHaveEveryFieldOfAView(t *testing.T) {
	h := &half{
		id: "a", tracking: "2", formerly: []string{"0", "1"}, personality: xsi.Terminator, state: xsi.CallHeld, far: "1001", answered: true, detached: true,
		allowAnswer: true, allowTalk: true, old: true, noControl: true, recording: RecordingPaused,
		rank: 1, treated: true, failed: true, dialled: true, supervises: "3", joined: true, supervisors: []string{"1002"}, barged: true, peer: "1003",
	}
	v := &view{
		halves: []*half{h}, conference: &conference{[]string{"a"}, true, true}, conferenceOver: true, mayHaveLeft: "4", agent: &fsmpb.Agent{AgentId: "1000"},
		agentKnown: true, queues: []string{"7000"}, expected: "1004", whole: true, left: []*half{{tracking: "5", formerly: []string{"6"}}},
	}
	*v.offer("a") = offer{state: Offered, agent: "1005", announced: true, bounced: true}
	for _, x := range []any{*h, h.lasting, *v, *v.conference} {
		for field, value := range reflect.ValueOf(x).Fields() {
			if value.IsZero() {
				t.Errorf("%T.%s is new: give it a place in the notes, and a value here", x, field.Name)
			}
		}
	}
	r := newRig(t)
	r.views.byDevice["1000"], r.views.barged["2"] = v, barge{"1000", "a"}
	next := newRig(t)
	next.state.Apply(r.views.WithNotes("1000", []*fsmpb.Fact{{}}))
	next.views.Restore(next.state.StoredValues())
	all := cmp.Exporter(func(reflect.Type) bool { return true })
	if d := cmp.Diff(v, next.views.byDevice["1000"], all, protocmp.Transform()); d != "" || !maps.Equal(r.views.barged, next.views.barged) {
		t.Errorf("barged %v, and the view (-written +restored):\n%s", next.views.barged, d)
	}
}
