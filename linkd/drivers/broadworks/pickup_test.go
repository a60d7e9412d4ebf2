package broadworks

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsitest"
	"github.com/holdline/holdline/transport/xsi"
)

// pickupEvents parses events such as "1001 PickedUp y CALLER". The call x rings at 1001, and 1002 picks it up.
func pickupEvents(caller, script string) (events []userEvent) {
	for line := range strings.SplitSeq(strings.ReplaceAll(script, "CALLER", caller), ", ") {
		words := strings.Fields(line)
		user, name := words[0], words[1]
		c := call("half"+user, words[2], xsi.Originator, xsi.CallAlerting, words[3])
		if user == "1001" {
			c.Personality = xsi.Terminator
		}
		switch name {
		case "Answered", "PickedUpActive":
			c.State, c.AnswerTime = xsi.CallActive, 2
		case "Released":
			c.State = xsi.CallReleased
		case "Detached":
			c.State = xsi.CallDetached
		}
		if user[0] != '+' {
			events = append(events, userEvent{user, told(xsi.EventType("Call"+strings.TrimSuffix(name, "Active")+"Event"), c)})
		}
	}
	return events
}

// pickupRig applies a link's facts to a state machine.
type pickupRig struct {
	*rig
	pbx  *grouptest.PBX
	take func(userEvent)
}

func newPickupRig(t *testing.T) *pickupRig {
	users := []string{"1000", "1001", "1002"}
	r := &pickupRig{pbx: grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, users...)}
	r.pbx.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{
		Name: grouptest.Switch, Protocol: "broadworks", Settings: []*fsmpb.Option{{Name: "monitor_all", Value: "true"}},
	}}}})
	r.pbx.Watch(users...)
	r.rig, r.take = subscribedRig(t)
	r.state.AnyCall.Connections = nil
	r.watchIdle("1002")
	time.Sleep(xsiintake.FailoverWait)
	return r
}

// play delivers events at an interval, and returns the events that clients receive.
func (r *pickupRig) play(events []userEvent, interval time.Duration) (received []string) {
	from := r.pbx.View().Feed().Last()
	for _, e := range events {
		r.take(e)
		r.commitAll()
		time.Sleep(interval)
	}
	for range events {
		r.commitAll()
		time.Sleep(2 * xsiintake.CauseWait)
	}
	var facts []*fsmpb.Fact
	r.c.WithEventLock(func() { facts, r.Facts = r.Facts, nil })
	for _, f := range facts {
		r.pbx.Fact(f)
	}
	_ = r.pbx.View().Feed().After(from, func(record *fsm.Record) bool {
		if c := record.GetCall(); c != nil && c.Type != fsmpb.EventType_CALL_INFORMATION {
			received = append(received, fmt.Sprint(xsitest.Word(c.Type), " ", c.Device))
		}
		return true
	})
	return received
}

// describe lists each call's connections, and the signs of a gap.
func (r *pickupRig) describe() string {
	v := r.pbx.View()
	var calls [][]string
	for c := range v.Calls() {
		var parties []string
		for _, x := range c.Connections {
			parties = append(parties, x.Device+":"+x.State.String())
		}
		slices.Sort(parties)
		calls = append(calls, parties)
	}
	return fmt.Sprint(calls, " doubts ", uint64(v.UnverifiedCount())+v.Counters().Unsynced+v.Counters().Illegal)
}

const ringingCall = "CALLER Originated x 1001, 1001 Received x CALLER"

// pickupScripts are by the user that receives CallPickedUp, and the tracking ID that survives.
var pickupScripts = map[string]string{
	"ringing y":          "1002 Originated y *97, 1001 PickedUp y CALLER, 1001 Released y CALLER, 1002 Answered y CALLER, CALLER Answered y 1002",
	"ringing y, updates": "1002 Originated y 1001, 1001 PickedUp y CALLER, 1001 Detached y CALLER, 1001 Released y CALLER, 1002 Updated y CALLER, 1002 Answered y CALLER, CALLER Updated y 1002, CALLER Answered y 1002",
	"ringing x":          "1002 Originated y *97, 1001 PickedUp x CALLER, 1001 Released x CALLER, 1002 Answered x CALLER, CALLER Answered x 1002",
	"ringing, one ID":    "1002 Originated x *97, 1001 PickedUp x CALLER, 1001 Released x CALLER, 1002 Answered x CALLER, CALLER Answered x 1002",
	"caller y":           "1002 Originated y *97, CALLER PickedUp y 1002, 1001 Released x CALLER, 1002 Answered y CALLER, CALLER Answered y 1002",
	"caller y, active":   "1002 Originated y *97, CALLER PickedUpActive y 1002, 1001 Released y CALLER, 1002 Answered y CALLER",
	"picker x":           "1002 Originated y *97, 1002 PickedUp x CALLER, 1001 Released x CALLER, 1002 Answered x CALLER, CALLER Answered x 1002",
	"picker x, active":   "1002 Originated y *97, 1002 PickedUpActive x CALLER, 1001 Released x CALLER, CALLER Answered x 1002",
	"picker y":           "1002 Originated y *97, 1002 PickedUpActive y CALLER, 1001 Released x CALLER, CALLER Answered y 1002",
	"all y":              "1002 Originated y *97, 1001 PickedUp y CALLER, CALLER PickedUp y 1002, 1002 PickedUp y CALLER, 1001 Released y CALLER, 1002 Answered y CALLER, CALLER Answered y 1002",
}

func TestPickupNeedsNoSnapshotInAnyOrder(t *testing.T) {
	for name, script := range pickupScripts {
		for _, caller := range []string{"+555", "1000"} {
			t.Run(name+" from "+caller, func(t *testing.T) {
				for seed := range uint64(40) {
					events := interleave(pickupEvents(caller, script), rand.New(rand.NewPCG(seed, 0)))
					// Only level 18 has no gap if users are further apart than the wait for a certain cause.
					level, interval := uint32(fsm.MaxLevel), time.Duration(seed%2)*xsiintake.CertainWait/8
					if seed%4 == 3 {
						level, interval = 18, time.Second
					}
					synctest.Test(t, func(t *testing.T) { checkPickup(t, caller, events, level, interval) })
				}
			})
		}
	}
}

func checkPickup(t *testing.T, caller string, events []userEvent, level uint32, interval time.Duration) {
	r := newPickupRig(t)
	r.state.FeatureLevel = level
	r.play(pickupEvents(caller, ringingCall), 0)
	received := r.play(events, interval)
	r.want(r.describe(), "[["+caller+":CONNECTED 1002:CONNECTED]] doubts 0")
	tracking := r.c.link.views.Live("1002")[0].Tracking
	r.play(pickupEvents(caller, "1002 Released "+tracking+" CALLER, CALLER Released "+tracking+" 1002"), 0)
	r.want(r.describe(), "[] doubts 0")
	if t.Failed() {
		for _, e := range events {
			t.Log(e.user, e.data.EventType())
		}
		t.Log(interval, received)
	}
}

func TestPickupIsDivertedAndEstablished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newPickupRig(t)
		r.play(pickupEvents("+555", ringingCall+", 1002 Originated y *97"), 0)
		received := r.play(pickupEvents("+555", "1002 Answered y CALLER, 1001 PickedUp y CALLER, 1001 Released y CALLER"), 0)
		r.want(strings.Join(received, ", "), "connectioncleared 1002, callcleared , diverted 1001, established 1002")
	})
}
