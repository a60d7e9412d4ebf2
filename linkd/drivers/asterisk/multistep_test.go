package asterisk

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// multiStep has the facts of the recordings whose calls depend on more than Asterisk's lists show.
var multiStep = map[string]string{
	"multi-step/confirm-behind-local": `
		delivered a/1003
		delivered a/1002
		established a/1002
		connection_cleared a/1003
		connection_cleared a/5550100
		connection_cleared a/1002`,
	"multi-step/confirm-on-local": `
		delivered a/1002
		established a/1002
		connection_cleared a/5550100
		connection_cleared a/1002`,
	"multi-step/consultation-alternated": `
		delivered a/1001
		established a/1001
		held a/1001
		originated b/1001
		delivered b/1002
		established b/1002
		held b/1001
		retrieved a/1001
		conferenced a/1001 and b to 1002 [5550100 connected] [1001 connected] [1002 connected]
		connection_cleared a/5550100
		connection_cleared a/1001
		connection_cleared a/1002`,
	"multi-step/consultation-outbound": `
		originated a/1001
		delivered a/5550142
		established a/5550142
		held a/1001
		originated b/1001
		delivered b/1002
		established b/1002
		held b/1001
		retrieved a/1001
		held a/1001
		retrieved b/1001
		connection_cleared b/1001
		retrieved a/1001
		connection_cleared b/1002
		connection_cleared a/5550142
		connection_cleared a/1001`,
	"multi-step/follow-me": `
		delivered a/1002
		diverted a/1002 to
		delivered a/1003
		established a/1003
		connection_cleared a/5550100
		connection_cleared a/1003`,
	"multi-step/recall-after-decline": `
		delivered a/1001
		established a/1001
		held a/1001
		originated b/1001
		delivered b/1002
		transferred a/1001 and b to 1002 [5550100 connected] [1002 alerting]
		failed a/1002
		diverted a/1002 to 1001
		delivered a/1001
		established a/1001
		connection_cleared a/5550100
		connection_cleared a/1001`,
	"multi-step/recall-after-no-answer": `
		delivered a/1001
		established a/1001
		held a/1001
		originated b/1001
		delivered b/1002
		transferred a/1001 and b to 1002 [5550100 connected] [1002 alerting]
		diverted a/1002 to
		delivered a/1001
		connection_cleared a/1001
		delivered a/1002
		diverted a/1002 to
		delivered a/1001
		established a/1001
		connection_cleared a/5550100
		connection_cleared a/1001`,
	"multi-step/room-with-dialler": `
		originated a/1001
		established a/8001
		connection_cleared a/8001
		established a/5550100
		connection_cleared a/5550100
		connection_cleared a/1001
		delivered b/1001
		established b/1001
		connection_cleared b/5550142
		connection_cleared b/1001
		delivered c/1001
		established c/1001
		connection_cleared c/1001
		connection_cleared c/5550143`,
}

func TestMultiStepRecordings(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(multiStep)) {
		events, _, _ := recorded(t, name)
		if told := play(t, events); !slices.Equal(told, words(multiStep[name])) {
			t.Errorf("%s:\n%s", name, strings.Join(told, "\n"))
		}
	}
}

// eachListing plays a recording, and calls check with the lists that Asterisk returned in between.
func eachListing(t *testing.T, name string, s *scene, check func(l lists, when string)) {
	l := before(t)
	for _, m := range written(t, name) {
		switch {
		case m.Event() == "Status":
			l.channels = append(l.channels, m)
		case m.Event() == "BridgeListItem":
			l.bridges = append(l.bridges, m)
		default:
			if len(l.channels) > 0 {
				check(l, name+" before "+m.Get("Timestamp"))
				l = before(t)
			}
			s.p.Take(m)
		}
	}
}

func TestMultiStepCallsAreConfirmedByLists(t *testing.T) {
	for name := range multiStep {
		s := newScene(t)
		eachListing(t, name, s, func(l lists, when string) {
			loaded := loadModel(l, everybody, s.parts)
			loaded.KeepHolds(s.p.Graph)
			for id := range s.p.Channels {
				if !s.p.AgreesWith(loaded.Graph) || !loaded.Confirmed(s.p.Graph)(id) {
					t.Errorf("%s: the lists contradict channel %s", when, id)
				}
			}
		})
	}
}

// A checkpoint can be missing, and a node may have read the lists before its state was current.
func TestConsultationAndScreeningFromListsAlone(t *testing.T) {
	for name := range multiStep {
		if strings.Contains(name, "recall") || strings.Contains(name, "room") {
			continue // the lists do not show their history
		}
		s := newScene(t)
		eachListing(t, name, s, func(l lists, when string) {
			for _, state := range []callgraph.Known{s.parts, nobody} {
				loaded := loadModel(l, everybody, state)
				loaded.HoldsAs(s.parts)
				loaded.Adopt(s.parts)
				for id, c := range s.p.Channels {
					if d := loaded.Channels[id]; c.IsConsulting() != d.IsConsulting() || c.IsSwapped() != d.IsSwapped() || c.Call.Name != d.Call.Name {
						t.Errorf("%s: %s is in call %s, consults %t, has alternated %t", when, c.Name, d.Call.Name, d.IsConsulting(), d.IsSwapped())
					}
				}
				s.resync(loaded, when)
			}
		})
	}
}

func TestScreenedPartyIsEstablishedWhenItConfirms(t *testing.T) {
	for name, confirms := range map[string]string{"follow-me": "BridgeEnter Local/1003", "confirm-on-local": "DialEnd PJSIP/trunk", "confirm-behind-local": "DialEnd PJSIP/trunk"} {
		events, _, _ := recorded(t, "multi-step/"+name)
		p := loadModel(before(t), everybody, nobody)
		var at []string
		for _, m := range events {
			for _, e := range callEvents([]*ami.Message{m}, p) {
				if e.Type == fsmpb.EventType_ESTABLISHED {
					at = append(at, m.Event()+" "+m.Get("Channel"))
				}
			}
		}
		if len(at) != 1 || !strings.HasPrefix(at[0], confirms) || strings.HasSuffix(at[0], ";2") {
			t.Errorf("%s: established at %q, want %s", name, at, confirms)
		}
	}
}

func TestRecallIsDeliveredAsSuch(t *testing.T) {
	events, _, _ := recorded(t, "multi-step/recall-after-decline")
	var got []string
	for _, e := range callEvents(events, loadModel(before(t), everybody, nobody)) {
		if e.Type == fsmpb.EventType_DELIVERED && e.Subject.Device == "1001" {
			got = append(got, e.Calling.Id+" "+e.Cause)
		}
	}
	if want := []string{"5550100 newCall", "5550100 recall"}; !slices.Equal(got, want) {
		t.Errorf("delivered %q, want %q", got, want)
	}
}
