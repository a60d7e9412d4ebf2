package cstaface

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xmltree"
)

// What the monitors of both parties hear of a call, and whose connections it names.
func TestHabits(t *testing.T) {
	both := "1900: ServiceInitiatedEvent 1900|1900: OriginatedEvent 1900|1900: DeliveredEvent 1901|1901: DeliveredEvent 1901|1900: EstablishedEvent 1901|1901: EstablishedEvent 1901"
	for name, c := range map[string]struct {
		habits model.Habits
		want   string
	}{
		"none": {model.Habits{}, both},
		"callee first": {model.Habits{CalleeFirst: true},
			"1900: ServiceInitiatedEvent 1900|1901: DeliveredEvent 1901|1900: OriginatedEvent 1900|1900: DeliveredEvent 1901|1900: EstablishedEvent 1901|1901: EstablishedEvent 1901"},
		"caller's connection": {model.Habits{CallersConnection: true}, strings.NewReplacer("DeliveredEvent 1901", "DeliveredEvent 1900", "EstablishedEvent 1901", "EstablishedEvent 1900").Replace(both)},
	} {
		t.Run(name, func(t *testing.T) {
			withRig(t, setup{Habits: c.habits}, func(r *rig) {
				conn := r.connect(1)
				monitors := map[string]string{}
				for _, d := range []string{"1900", "1901"} {
					monitors[conn.monitor(d)] = d
				}
				call := r.do(model.Move{Action: "dial", Device: "1900", To: "1901"})
				r.do(model.Move{Action: "answer", Device: "1901", Call: call})
				var got []string
				for _, body := range conn.take() {
					n, err := xmltree.Parse([]byte(body))
					if err != nil {
						t.Fatal(err)
					}
					of, _, _ := strings.Cut(strings.SplitN(body, "<deviceID>", 2)[1], "<")
					got = append(got, monitors[n.Value("monitorCrossRefID")]+": "+n.Name+" "+of)
				}
				if want := strings.Split(c.want, "|"); !slices.Equal(got, want) {
					t.Errorf("\n got %q\nwant %q", got, want)
				}
			})
		})
	}
}

// After a transfer most switches name another caller, some go on with the device that
// has left.
func TestHabits_KeepCaller(t *testing.T) {
	for keep, want := range map[bool]string{false: "1902", true: "1901"} {
		withRig(t, setup{Habits: model.Habits{KeepCaller: keep}, MergeID: model.MergePrimary}, func(r *rig) {
			first := r.do(model.Move{Action: "dial", Device: "1901", To: "1902"})
			r.do(model.Move{Action: "answer", Device: "1902", Call: first})
			second := r.do(model.Move{Action: "consult", Device: "1901", Call: first, To: "1903"})
			r.do(model.Move{Action: "answer", Device: "1903", Call: second})
			r.do(model.Move{Action: "transfer", Device: "1901", Call: first, Other: second})
			if truth := r.s.Truth().Calls; len(truth) != 1 || truth[0].Calling != want {
				t.Errorf("keep %v: %+v, want caller %s", keep, truth, want)
			}
		})
	}
}

// A party outside is known by its number, and its connection by the trunk alone.
func TestHabits_TrunkConnections(t *testing.T) {
	withRig(t, setup{Habits: model.Habits{TrunkConnections: true}}, func(r *rig) {
		c := r.connect(1)
		c.monitor("1900")
		call := r.do(model.Move{Action: "inbound", Device: "+19001", To: "1900"})
		r.do(model.Move{Action: "answer", Device: "1900", Call: call})
		if got := c.take(); !strings.Contains(got[0], "<callingDevice><deviceIdentifier>+19001</deviceIdentifier></callingDevice>") {
			t.Errorf("Delivered: %s", got[0])
		}
		c.wantError("ClearConnection", connID("connectionToBeCleared", call, "+19001"), "operation", "invalidConnectionID")
		c.wantAnswer("ClearConnection", connID("connectionToBeCleared", call, "T19001*1"), `<ClearConnectionResponse xmlns="`+ns(6)+`"/>`)
		if got := c.take(); !strings.Contains(got[0], connID("droppedConnection", call, "T19001*1")+"<releasingDevice><deviceIdentifier>+19001<") {
			t.Errorf("ConnectionCleared: %s", got[0])
		}
	})
}

// A caller who isn't identified has a connection all the same.
func TestHabits_HideCallers(t *testing.T) {
	withRig(t, setup{Habits: model.Habits{HideCallers: true}}, func(r *rig) {
		c := r.connect(1)
		c.monitor("1900")
		call := r.do(model.Move{Action: "inbound", Device: "+19001", To: "1900"})
		r.do(model.Move{Action: "clear", Device: "+19001", Call: call})
		got := c.take()
		if want := "<callingDevice><restricted/></callingDevice><calledDevice><deviceIdentifier>1900<"; !strings.Contains(got[0], want) {
			t.Errorf("Delivered: %s, want %s", got[0], want)
		}
		if want := connID("droppedConnection", call, "+19001") + "<releasingDevice><restricted/></releasingDevice>"; !strings.Contains(got[1], want) {
			t.Errorf("ConnectionCleared: %s, want %s", got[1], want)
		}
	})
}
