package gaps_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/journal"
	"github.com/holdline/holdline/fsm/internal/state"
)

// site is a CSTA switch with the devices A and B. Its last event, at start, was A's answer of call x.
type site struct {
	*fsmtest.Rig
	start int64
}

func newSite(t *testing.T, level uint32, setUp ...*fsmpb.Command) site {
	r := site{Rig: fsmtest.NewRig(t, "A", "B")}
	r.Raise(level)
	if level < state.LevelGapList { // the rig has started at the highest level
		fsmtest.LayersOf(r.M).Store.Writers().GapLists.Clear()
	}
	r.Apply(setUp...)
	r.ready()
	r.Snapshot("A", r.Ordinal).Snapshot("B", r.Ordinal).Pass(state.Hour)
	r.Say("A: Delivered x/A calling=55 called=A\nA: Established x/A calling=55 called=A")
	r.start = r.Now
	return r
}

func withJournal() []*fsmpb.Command {
	return fsmtest.Subscribe("n1", &fsmpb.Subscription{Switch: "pbx"})
}

func (r site) ready() {
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{Switch: "pbx", Epoch: r.Epoch}}})
}

// resync finds no call.
func (r site) resync() {
	r.ready()
	r.Snapshot("A", r.Ordinal).Snapshot("B", r.Ordinal)
}

// reconnect starts new monitors on another link.
func (r site) reconnect() {
	r.Failover("A", "B")
	r.resync()
}

// stop ends the term with an entry, and has the next leader follow after a time.
func (r site) stop(ms int64) {
	r.Apply()
	r.Now += ms
	r.Term++
}

func (r site) monitor(m *fsmpb.UpstreamMonitor) {
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: m}})
}

// addDevice provisions a device that has no monitor yet.
func (r site) addDevice(id string) {
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: id}}}}})
}

// startMonitor has a new client request a monitor.
func (r site) startMonitor(c *fsmpb.StartMonitor) {
	r.Helper()
	open := &fsmpb.OpenSession{Switch: "pbx", Identity: fmt.Sprint("client", r.M.View().Index())}
	id := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: open}})[0].ID
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: id, Node: "n1", Nonce: "n"}}})
	s, _ := r.M.View().Session(id)
	start := &fsmpb.ClientCommand{Session: id, Attachment: s.Attachment, Ordinal: 1, Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: c}}
	if res := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: start}})[0]; res.Err != nil || res.ID == 0 {
		r.Fatalf("start %v: %+v", c, res)
	}
}

// want compares each gap's seconds after start, cause, devices and terms. The local gaps follow.
func (r site) want(want string) {
	r.Helper()
	var got []string
	for _, g := range r.M.View().Gaps("pbx") {
		text := fmt.Sprint((g.FromMs-r.start)/1000, "..")
		if g.ToMs != 0 {
			text += fmt.Sprint((g.ToMs - r.start) / 1000)
		}
		text += fmt.Sprintf(" %s %d", g.Cause, g.Devices)
		if g.LastTerm != 0 {
			text += fmt.Sprintf(" in %d-%d", g.FirstTerm, g.LastTerm)
		}
		got = append(got, text)
	}
	for _, g := range r.M.View().LocalGaps("pbx") {
		got = append(got, fmt.Sprintf("%d..%d %s", (g.FromMs-r.start)/1000, (g.ToMs-r.start)/1000, g.Detail))
	}
	fsmtest.Diff(r.T, "gaps", strings.Join(got, ", "), want)
	fsmtest.CheckRestored(r.T, r.M)
}

func TestRebootWithAnUnfinishedClaimIsOneGapOfItsFullLength(t *testing.T) {
	for _, setUp := range [][]*fsmpb.Command{nil, withJournal()} {
		r := newSite(t, fsm.MaxLevel, setUp...)
		r.stop(1000)
		r.Claim("one")
		r.stop(39_000)
		r.Failover("A", "B")
		r.ready()
		r.Say("B: Delivered y/B calling=66 called=B\nB: ConnectionCleared y/B")
		r.want("0.. failover 2 in 2-3")
		r.Pass(2000)
		r.resync()
		r.want("0..42 failover 2 in 2-3")
	}
}

func TestOutageIsWithdrawnIfTheNextLinkHasAllEvents(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	r.Say("A: ConnectionCleared x/A").Down().Pass(3000)
	r.want("0.. no_link 0")
	r.Stood("A", "B")
	r.resync()
	r.want("")
}

func TestEachIncidentOfAnIdleSwitchBeginsWithItsKeepalives(t *testing.T) {
	r := newSite(t, fsm.MaxLevel)
	r.Pass(1000_000).Down().Pass(5000)
	r.reconnect()
	r.Pass(20_000).Down().Pass(5000)
	r.reconnect()
	r.want("940..1005 no_link 2, 1005..1030 no_link 2")
}

func TestLossesOnAWorkingLinkCountEachDeviceOnce(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	for range 3 {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "B"}}})
		r.Snapshot("B", r.Ordinal).Pass(2000)
	}
	r.want("-60..4 missed_events 1")
}

func TestReturningMonitorListsItsAbsenceAroundOtherGaps(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	r.monitor(&fsmpb.UpstreamMonitor{Device: "B", Category: "operation", Value: "generic"})
	r.want("-60..0 monitor_lost 1")
	r.Pass(100_000)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: fsm.StatusMessagesLost}}})
	r.Snapshot("A", r.Ordinal).Pass(100_000)
	r.monitor(&fsmpb.UpstreamMonitor{Device: "B", Up: true})
	r.Snapshot("B", r.Ordinal)
	r.want("-60..0 monitor_lost 1, 0..40 monitor_lost 1, 40..100 switch_fault 1, 100..200 monitor_lost 1")
}

func TestDeviceWithoutASnapshotDoesNotKeepAGapOpen(t *testing.T) {
	r := newSite(t, fsm.MaxLevel)
	r.Failover("A", "B").Pass(30_000).Pass(30_000)
	r.want("0..60 link_change 2")
}

func TestVanishedCallEndsAtTheLastEntryBeforeAStop(t *testing.T) {
	for name, setUp := range map[string][]*fsmpb.Command{"feed": nil, "journal": withJournal()} {
		r := newSite(t, fsm.MaxLevel, setUp...)
		r.Pass(7000)
		r.stop(7 * 24 * state.Hour)
		r.reconnect()
		v := r.M.View()
		c, ok := v.EndedCall("pbx", 1)
		if !ok {
			replay := journal.NewReplay((*state.View)(v))
			_ = v.Feed().After(v.Feed().Floor(), func(x *fsmpb.Record) bool {
				replay.Add(x)
				return true
			})
			c = replay.Ended(1)
		}
		if c.GetTalkMs() != 7000 || !c.Gap {
			t.Errorf("%s: want 7 s of talk and a gap in %v", name, c)
		}
	}
}

func TestUpgradeKeepsTheJournalsOutages(t *testing.T) {
	r := newSite(t, state.LevelGapList-1, withJournal()...)
	r.Down().Pass(5000)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: state.LevelGapList}}})
	r.want("0..  0")
	r.reconnect()
	r.want("0..5  2")
}

func TestDeletedSwitchLosesItsGaps(t *testing.T) {
	r := newSite(t, fsm.MaxLevel)
	r.reconnect()
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_DeleteSwitch{DeleteSwitch: &fsmpb.DeleteSwitch{Name: "pbx"}}})
	r.want("")
}
