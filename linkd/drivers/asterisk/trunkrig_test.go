package asterisk

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami"
	"google.golang.org/protobuf/proto"
)

// The files in testdata/trunk have the events of two Asterisks 22 with one number plan, whose dialplans call
// holdline-trunk. The customer arrives on east, and the phone 1N02 is on west.

var trunkServers = []string{"east", "west"}

// serverState is the state of one of two servers.
type serverState struct{ followingState }

func (serverState) IsSeparateServer() bool { return true }

// callIDSource is how a link learns the Call-IDs of a recording.
type callIDSource string

const (
	fromDialplan callIDSource = "dialplan"
	fromQueries  callIDSource = "queries"
)

func trunkEvents(t *testing.T, name, server string) []*ami.Message {
	return slices.DeleteFunc(recordFlow(t, "../trunk/"+name), func(m *ami.Message) bool { return m.Get("SystemName") != server })
}

// answerQueries takes the Call-IDs out of some events, and makes them the responses to queries.
func (k *console) answerQueries(events []*ami.Message) []*ami.Message {
	return slices.DeleteFunc(events, func(m *ami.Message) bool {
		if m.Get("Variable") == callIDVariable {
			k.values[m.Get("Uniqueid")+" CHANNEL(pjsip,call-id)"] = m.Get("Value")
		}
		return m.Get("Variable") == callIDVariable
	})
}

// trunkFacts returns the facts of both servers' calls, with the times of their events.
func trunkFacts(t *testing.T, name string, source callIDSource) (facts []*fsmpb.Fact) {
	for _, server := range trunkServers {
		synctest.Test(t, func(t *testing.T) {
			k, events := newConsoleOf(t, serverState{}), trunkEvents(t, name, server)
			k.conn.WithEventLock(func() { k.conn.Model.Variables = []string{"TICKET"} })
			if source == fromQueries {
				events = k.answerQueries(events)
			}
			var nowMS int64
			for _, m := range events {
				seconds, _ := strconv.ParseFloat(m.Get("Timestamp"), 64)
				nowMS = max(nowMS, int64(seconds*1000))
				k.facts = nil
				k.play(m)
				for _, f := range k.facts {
					if f.GetCall() != nil || f.GetDialog() != nil {
						facts = append(facts, &fsmpb.Fact{Server: server, ReceivedMs: nowMS, Body: f.Body})
					}
				}
			}
		})
	}
	return facts
}

// trunkRig is the state of a switch with both servers.
type trunkRig struct {
	*testing.T
	machine               *fsm.Machine
	nowMS                 int64
	index, epoch, ordinal uint64
	setUp                 uint64 // the journal's last event before the flow
}

func newTrunkRig(t *testing.T, startMS int64) *trunkRig {
	r := &trunkRig{T: t, machine: fsm.New(), nowMS: startMS - 60_000}
	var devices []*fsmpb.DeviceSetup
	for office := 1; office <= 6; office++ {
		for _, format := range []string{"1%d01", "1%d02", "1%d03", "7%d00"} {
			id := fmt.Sprintf(format, office)
			devices = append(devices, &fsmpb.DeviceSetup{Id: id, Kind: everybody.Kind(id)})
		}
	}
	r.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n1", Level: fsm.MaxLevel}}}})
	r.apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	r.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "asterisk"}}}})
	for _, server := range trunkServers {
		r.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: server, Switch: "pbx"}}}})
	}
	r.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: devices}}})
	r.apply(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: "pbx"}}}}})
	r.epoch = r.apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "east", Node: "n1", Term: 1, Servers: true}}})
	for _, server := range trunkServers {
		r.fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_ServerReport{ServerReport: &fsmpb.ServerReport{Kind: fsmpb.ServerReport_JOINED}}})
	}
	for _, d := range devices {
		r.fact(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: d.Id, Up: true}))
		r.fact(driver.SnapshotFact(&fsmpb.DeviceSnapshot{Device: d.Id, CallsKnown: true, Began: r.ordinal}))
	}
	r.useTrunk()
	j, _ := r.machine.View().Journal("pbx")
	r.setUp = j.Events.Last
	return r
}

// useTrunk makes an earlier call, from which the state learns that the servers have a trunk.
func (r *trunkRig) useTrunk() {
	for _, typ := range []fsmpb.EventType{fsmpb.EventType_ORIGINATED, fsmpb.EventType_CALL_CLEARED} {
		for i, server := range trunkServers {
			course := &fsmpb.Course{
				Parties: []*fsmpb.Hearer{{Device: "tie", State: fsmpb.ConnectionState_CONNECTED}},
				Legs:    []*fsmpb.SipDialog{{Party: "tie", Id: 1, Channel: uint64(i + 1), Outgoing: i == 0}},
			}
			e := &fsmpb.CallEvent{Type: typ, Subject: &fsmpb.SwitchConn{Call: server, Device: "tie"}, Linkage: server, Course: course}
			r.fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_Call{Call: e}})
		}
	}
}

func (r *trunkRig) apply(c *fsmpb.Command) (id uint64) {
	r.index++
	results, err := r.machine.ApplyEntry(r.index, 1, &fsmpb.Entry{TimeMs: r.nowMS, Level: 1, Commands: []*fsmpb.Command{c}})
	if err != nil || results[0].Err != nil {
		r.Fatalf("%v: %v %v", c, results, err)
	}
	return results[0].ID
}

func (r *trunkRig) fact(f *fsmpb.Fact) {
	r.ordinal++
	f = proto.CloneOf(f)
	f.Link, f.Epoch, f.Ordinal = "east", r.epoch, r.ordinal
	r.apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
}

// advance expires the deadlines up to a time.
func (r *trunkRig) advance(toMS int64) {
	for {
		d, ok := fsm.NextDeadline(r.machine.View())
		if !ok || d.DueMs > toMS {
			break
		}
		r.nowMS = max(r.nowMS, d.DueMs)
		r.apply(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
	}
	r.nowMS = max(r.nowMS, toMS)
}

// restart replaces the state by its Raft snapshot.
func (r *trunkRig) restart() {
	var b bytes.Buffer
	written := r.machine.Snapshot().WriteSnapshot(&b)
	r.machine = fsm.New()
	if err := cmp.Or(written, r.machine.Restore(&b)); err != nil {
		r.Fatal(err)
	}
}

// schedule returns the log time at which a fact is committed.
type schedule func(*fsmpb.Fact) int64

// lagging delays one server's facts.
func lagging(server string, ms int64) schedule {
	return func(f *fsmpb.Fact) int64 {
		if f.Server == server {
			return f.ReceivedMs + ms
		}
		return f.ReceivedMs
	}
}

// backlog holds all facts back until a time, as without a leader. Those of one server then come last.
func backlog(last string, untilMS int64) schedule {
	return func(f *fsmpb.Fact) int64 {
		return lagging(last, 1)(&fsmpb.Fact{Server: f.Server, ReceivedMs: max(f.ReceivedMs, untilMS)})
	}
}

// commitTrunkFacts applies facts on a schedule, and calls after with each.
func commitTrunkFacts(t *testing.T, facts []*fsmpb.Fact, at schedule, after ...func(*trunkRig)) *trunkRig {
	facts = slices.Clone(facts)
	slices.SortStableFunc(facts, func(a, b *fsmpb.Fact) int { return cmp.Compare(at(a), at(b)) })
	r := newTrunkRig(t, facts[0].ReceivedMs)
	for _, f := range facts {
		r.advance(at(f))
		r.fact(f)
		for _, do := range after {
			do(r)
		}
	}
	r.advance(r.nowMS + 5000)
	return r
}

// events returns the journal's call events. It checks that each record's are numbered from its start to its
// only end, and that no record is left.
func (r *trunkRig) events() (all []*fsmpb.JournalEvent) {
	r.Helper()
	last := make(map[uint64]*fsmpb.CallRecord)
	for x := range r.machine.View().JournalAfter("pbx", r.setUp) {
		e := fsm.EventOf(x)
		if e.Call == nil {
			continue
		}
		before := last[e.Call.Id]
		if before.GetEnded() || e.Call.Sequence != before.GetSequence()+1 || (before == nil) != (e.Type == fsmpb.JournalEvent_STARTED) {
			r.Errorf("%v follows %v", e, before)
		}
		last[e.Call.Id] = e.Call
		all = append(all, e)
	}
	for _, c := range last {
		if !c.Ended || c.Into != 0 && (last[c.Into] == nil || len(c.Visits) > 0) {
			r.Errorf("the last state of a record is %v", c)
		}
	}
	for c := range r.machine.View().CallRecords() {
		r.Errorf("%v is still live", c)
	}
	return all
}

// counted returns the only record that has not ended into another.
func (r *trunkRig) counted() *fsmpb.CallRecord {
	r.Helper()
	ends := slices.DeleteFunc(r.events(), func(e *fsmpb.JournalEvent) bool { return !e.Call.Ended || e.Call.Into != 0 })
	if len(ends) != 1 {
		r.Fatalf("%d records count: %v", len(ends), ends)
	}
	return ends[0].Call
}

// describeRecord omits the times.
func describeRecord(c *fsmpb.CallRecord) string {
	var parties []string
	for _, p := range c.Parties {
		parties = append(parties, p.Device)
	}
	slices.Sort(parties)
	text := fmt.Sprintf("%v %s>%s %v by=%s hangup=%s %v", c.Direction, c.Calling, c.Called, c.Outcome, c.AnsweredBy, c.HungUpBy, parties)
	for _, v := range c.Visits {
		text += fmt.Sprintf(" (%s %v by=%s)", v.Queue, v.Result, v.AnsweredBy)
	}
	if c.Gap {
		text += " gap"
	}
	return strings.ToLower(text)
}
