package journal_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

func (r softswitch) talk() {
	r.event("A: Delivered x/A", "55:connected", "A:alerting")
	r.event("A: Established x/A", "55:connected", "A:connected")
}

func (r softswitch) put(e *fsmpb.CallEvent) { r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}}) }

func TestHungUpByNamesOnlyAPartyThatTheSwitchHasShown(t *testing.T) {
	for name, c := range map[string]struct {
		shown *fsmpb.HangUps
		want  string
	}{
		"cleared first":               {&fsmpb.HangUps{Devices: []string{"A"}}, "A"},
		"cleared second":              {&fsmpb.HangUps{Devices: []string{"55"}}, "55"},
		"both":                        {&fsmpb.HangUps{Devices: []string{"A", "55"}}, "A"},
		"neither":                     {new(fsmpb.HangUps), ""},
		"left the conference earlier": {&fsmpb.HangUps{Devices: []string{"66"}}, ""},
		"derived at level 13":         {nil, "A"},
	} {
		r := newSoftswitch(t)
		r.talk()
		r.event("A: Established x/66", "55:connected", "A:connected", "66:connected")
		r.event("A: ConnectionCleared x/66", "55:connected", "A:connected", "66:null")
		r.event("A: ConnectionCleared x/A", "55:connected", "A:null")
		r.event("A: ConnectionCleared x/55", "55:null")
		end := r.followed("CallCleared x/")
		end.Course.HangUps = c.shown
		r.put(end)
		if got, _ := r.M.View().EndedCall("pbx", 1); got == nil || got.HungUpBy != c.want {
			t.Errorf("%s: want hung_up_by %q in %v", name, c.want, got)
		}
	}
}

func TestTalkTimeStopsAtTheCrashOfTheSwitch(t *testing.T) {
	for name, restart := range map[string]func(softswitch){
		"back within linger": func(r softswitch) {
			r.claim()
			r.list()
		},
		"back after linger": func(r softswitch) {
			r.Pass(state.Hour)
			r.claim()
			r.Pass(state.Hour)
		},
		"no recovery, and a failover meanwhile": func(r softswitch) {
			relink(r.Rig)
			relink(r.Pass(10_000).Down())
			r.Pass(10_000)
			for _, e := range []*fsmpb.CallEvent{
				r.followed("A: ConnectionCleared x/55", "55:null", "A:connected"), r.followed("A: ConnectionCleared x/A", "A:null"), r.followed("CallCleared x/"),
			} {
				e.Course.Unseen = true
				r.put(e)
			}
		},
	} {
		r := newSoftswitch(t)
		relink(r.Rig)
		r.talk()
		r.Pass(7000).Down().Pass(9000)
		restart(r)
		if c, _ := r.M.View().EndedCall("pbx", 1); c.GetTalkMs() != 7000 || c.HungUpBy != "" || !c.Gap {
			t.Errorf("%s: %v", name, c)
		}
	}
}

func TestTalkTimeStopsAtTheLossOfAServer(t *testing.T) {
	for _, returns := range []bool{false, true} {
		r := newTwoServers(t)
		must(r.Rig, &fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{Switch: "pbx", Epoch: r.Epoch}}})
		r.answer("one", "A", "A: ")
		r.Pass(7000)
		r.report("one", fsmpb.ServerReport_LOST)
		r.Pass(9000)
		if returns {
			r.Fact(&fsmpb.Fact{Server: "one", Body: &fsmpb.Fact_ServerReport{ServerReport: &fsmpb.ServerReport{Kind: fsmpb.ServerReport_JOINED, Gap: true}}})
			r.Fact(&fsmpb.Fact{Server: "one", Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "A", CallsKnown: true, Began: r.Ordinal}}})
			r.Fact(&fsmpb.Fact{Server: "one", Body: &fsmpb.Fact_Followed{Followed: new(fsmpb.FollowedCalls)}})
		}
		r.Pass(state.Minute)
		if c := r.endedRecords()[1]; c.GetTalkMs() != 7000 {
			t.Errorf("the server returns: %t; the record is %v", returns, c)
		}
	}
}
