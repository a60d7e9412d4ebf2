package links_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

// office is three nodes with hot standby on two links, of which l1 is active.
type office struct {
	*linktest.Rig
	start linktest.Moment
	epoch uint64
	calls int
}

func runOffice(t *testing.T, level uint32, variety cstaface.Variety, test func(*office)) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstartedAt(t, level, func(o *switchsim.Options) { o.Agents, o.CSTA.Variety = 2, variety }, "a", "b", "c")
		defer r.Close()
		r.LeadWithTransfers(nil)
		test(&office{Rig: r, start: r.Now(), epoch: r.Epoch()})
	})
}

// call makes a short call between the next two of six stations every 400 ms, for some time.
func (o *office) call(during time.Duration) {
	for began := time.Now(); time.Since(began) < during; o.calls++ {
		from := 1900 + 2*(o.calls%3)
		call := o.Do(switchsim.Move{Action: "dial", Device: fmt.Sprint(from), To: fmt.Sprint(from + 1)})
		time.Sleep(200 * time.Millisecond)
		o.Do(switchsim.Move{Action: "clearcall", Call: call})
		time.Sleep(200 * time.Millisecond)
	}
}

// hole has a link omit the events of the calls in some time.
func (o *office) hole(link int, during time.Duration) {
	o.Fault(switchsim.Fault{Kind: "lose", Link: link, Percent: 100})
	o.call(during)
	o.Fault(switchsim.Fault{Kind: "lose", Link: link})
}

// stopActiveAssociation has the switch send no more events on it, but on the other associations of l1.
func (o *office) stopActiveAssociation() {
	active, _ := o.State().Link("l1") // a change of link can move leadership
	for _, x := range o.Sim.CSTA.Associations() {
		if x.Peer == "node:"+active.Node && x.Link == 1 {
			o.Fault(switchsim.Fault{Kind: "deafen", Link: x.Link, Association: x.ID})
		}
	}
}

// want compares the changes of link and the devices with messagesLost since the start.
func (o *office) want(changes uint64, gaps int) {
	o.T.Helper()
	if got, reported := o.Epoch()-o.epoch, o.ReportedGaps(o.start.Feed); got != changes || len(reported) != gaps {
		o.T.Errorf("%d changes of link and messagesLost for %v, want %d changes and %d devices", got, reported, changes, gaps)
	}
}

func TestHoleOfFourSecondsLosesNothing(t *testing.T) {
	runOffice(t, fsm.MaxLevel, cstaface.Variety{}, func(o *office) {
		for round := range uint64(2) { // the first hole shows that the link was not only late
			o.hole(1, 4*time.Second)
			o.call(90 * time.Second)
			o.want(2*round+2, 0) // with the failback
		}
		o.SameEvents(o.start)
	})
}

// Its events could not be claimed, so an early change would turn a link that is only late into a gap.
func TestDrainedStandbyHasNoLinkLeftEarly(t *testing.T) {
	runOffice(t, fsm.MaxLevel, cstaface.Variety{}, func(o *office) {
		for _, id := range []string{"b", "c"} {
			o.Must(&fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: id, Drained: true}}})
		}
		o.Net.Cut("node:a", "switch:2")
		o.call(20 * time.Second)
		o.stopActiveAssociation()
		o.call(14 * time.Second)
		o.want(0, 0)
	})
}

func TestShortHoleIsReportedForItsDevices(t *testing.T) {
	runOffice(t, fsm.MaxLevel, cstaface.Variety{}, func(o *office) {
		o.call(time.Second)
		o.hole(1, 800*time.Millisecond)
		o.call(20 * time.Second)
		o.want(0, 4)
		o.Compare()
	})
}

func TestHoleIsReportedAfterTheStandbysLinkHasClosed(t *testing.T) {
	for level, isReported := range map[uint32]bool{fsm.LevelStoppedLinks - 1: false, fsm.LevelStoppedLinks: true} {
		runOffice(t, level, cstaface.Variety{}, func(o *office) {
			o.hole(1, 800*time.Millisecond)
			o.Fault(switchsim.Fault{Kind: "drop", Link: 2})
			o.call(20 * time.Second)
			if isReported {
				o.want(0, len(o.Sim.Truth().Devices))
			} else {
				o.want(0, 0)
			}
		})
	}
}

// A link has stopped its events, and a request on it gets no response. The snapshot for that request shows the
// call answered and held, before any standby has seen enough to have the link left.
func TestSnapshotForAnOverdueRequestDoesNotOvertakeTheBacklog(t *testing.T) {
	for level, isOvertaken := range map[uint32]bool{fsm.LevelStoppedLinks - 1: true, fsm.LevelStoppedLinks: false} {
		runOffice(t, level, cstaface.Variety{}, func(o *office) {
			const device = "1906"
			call := o.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: device})
			time.Sleep(time.Second)
			station, _ := o.State().Device("sw", device)
			o.Fault(switchsim.Fault{Kind: "lose", Link: 1, Percent: 100})
			o.Fault(switchsim.Fault{Kind: "mute", Services: []string{"AnswerCall"}, Execute: true, Count: 1})
			stopped := o.End()
			answer := &fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: &fsmpb.Conn{Call: station.Calls[0], Device: device}}
			o.Request(answer)
			time.Sleep(time.Second)
			o.Do(switchsim.Move{Action: "hold", Call: call, Device: device})
			time.Sleep(4 * time.Second)
			if early := o.Told(stopped)[device]; (len(early) > 0) != isOvertaken {
				t.Errorf("level %d: the snapshot has given the client %v", level, early)
			}
			if !isOvertaken {
				o.call(10 * time.Second)
				o.want(1, 0)
				o.SameEvents(o.start)
			}
		})
	}
}

// Only the leader's association lacks the events, so no standby can show that they were not merely late.
func TestLinkThatMayHaveBeenLateCausesOneEarlyChangeAnHour(t *testing.T) {
	runOffice(t, fsm.MaxLevel, cstaface.Variety{}, func(o *office) {
		o.stopActiveAssociation()
		o.call(2 * time.Second)
		o.want(1, 0)
		o.call(90 * time.Second)
		o.want(2, 0) // the failback
		o.stopActiveAssociation()
		o.call(14 * time.Second)
		o.want(2, 0)
		o.call(2 * time.Second)
		o.want(3, 0)
		o.SameEvents(o.start)
	})
}

func TestLevel18KeepsItsTimersForALinkWithoutEvents(t *testing.T) {
	runOffice(t, fsm.LevelStoppedLinks-1, cstaface.Variety{}, func(o *office) {
		o.hole(1, 4*time.Second)
		o.call(time.Minute)
		o.want(0, 0)
		o.Fault(switchsim.Fault{Kind: "lose", Link: 1, Percent: 100})
		o.call(14 * time.Second)
		o.want(0, 0)
		o.call(6 * time.Second)
		o.want(1, 0)
		for note := range o.State().Notes("sw") {
			t.Errorf("the note %s is stored at level 18", note.Key)
		}
	})
}

func TestOrdinaryDifferencesCauseNoGapAndNoChange(t *testing.T) {
	for name, c := range map[string]struct {
		variety cstaface.Variety
		day     func(*office)
	}{
		"an idle night": {day: func(o *office) {
			o.call(time.Second)
			time.Sleep(20 * time.Minute)
		}},
		"a link that lags":         {variety: cstaface.Variety{LinkLag: 400 * time.Millisecond}},
		"vendor events":            {variety: cstaface.Variety{Extras: true, Stamps: true}},
		"a hole on the other link": {day: func(o *office) { o.hole(2, 4*time.Second) }},
		"the active link leaves out some events of an action": {day: func(o *office) {
			for range 20 {
				o.Fault(switchsim.Fault{Kind: "lose", Link: 1, Next: 3})
				o.call(6 * time.Second)
			}
		}},
		"a follower that applies the Raft log late": {day: func(o *office) {
			o.Nodes["b"].Deafen()
			o.Nodes["c"].Deafen()
			o.call(3 * time.Second)
			time.Sleep(30 * time.Second)
			o.Nodes["b"].Hear()
			o.Nodes["c"].Hear()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			runOffice(t, fsm.MaxLevel, c.variety, func(o *office) {
				if c.day != nil {
					c.day(o)
				}
				o.call(30 * time.Second)
				o.want(0, 0)
			})
		})
	}
}

// Each association has other late stations, so some calls reach a standby 3 s before the active link.
func TestMonitorsThatLagByThreeSecondsCauseNoGap(t *testing.T) {
	runOffice(t, fsm.MaxLevel, cstaface.Variety{LateMonitors: 3 * time.Second}, func(o *office) {
		for n := range 60 {
			from, to := fmt.Sprint(1900+n%3), fmt.Sprint(1903+n/3%3)
			call := o.Do(switchsim.Move{Action: "dial", Device: from, To: to})
			time.Sleep(4 * time.Second)
			o.Do(switchsim.Move{Action: "clearcall", Call: call})
			time.Sleep(4 * time.Second)
		}
		const changeAndFailback = 2
		o.want(min(o.Epoch()-o.epoch, changeAndFailback), 0)
		if lag := standbyproof.MeasuredLag(o.State(), "sw"); lag < 3*time.Second {
			t.Errorf("the measured lag is %v, want at least 3 s", lag)
		}
	})
}

func TestYoungStandbyWaitsForTheMeasuredLag(t *testing.T) {
	for level, wantsCover := range map[uint32]bool{fsm.LevelStoppedLinks - 1: true, fsm.LevelStoppedLinks: false} {
		runOffice(t, level, cstaface.Variety{LateMonitors: 3 * time.Second}, func(o *office) {
			o.call(30 * time.Second)
			time.Sleep(5 * time.Second)
			c := o.Nodes["c"]
			c.Restart()
			time.Sleep(3 * time.Second)
			if covers := len(c.Continuing()) > 0; covers != wantsCover {
				t.Errorf("level %d: a standby of 3 s covers: %t, want %t", level, covers, wantsCover)
			}
			time.Sleep(5 * time.Second)
			if len(c.Continuing()) == 0 {
				t.Errorf("level %d: a standby of 8 s does not cover", level)
			}
		})
	}
}
