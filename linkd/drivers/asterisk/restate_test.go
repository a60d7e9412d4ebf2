package asterisk

import (
	"maps"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
)

// A connection may begin after any event. If a transfer or conference then precedes the resync, the
// state has already received each station's old connection, which it may have missed in the gap.
func TestMergerAfterAGapFollowsItsPartiesStates(t *testing.T) {
	checked := 0
	for _, name := range slices.Sorted(maps.Keys(expected)) {
		events, _, _ := recorded(t, name)
		start := before(t)
		pbx := newPBX(start)
		for begin, m := range events {
			if pbx.event(m); handlers[m.Event()] == nil {
				continue
			}
			p := loadModel(pbx.lists(start.devices), everybody, nobody)
			reported := make(map[[2]string]bool) // call and device
			p.Emit = func(f *fsmpb.Fact) {
				for _, c := range f.GetDeviceSnapshot().GetCalls() {
					for _, x := range c.Parties {
						reported[[2]string{c.Call, x.Device}] = true
					}
				}
				e := f.GetCall()
				reported[[2]string{e.GetSubject().GetCall(), e.GetSubject().GetDevice()}] = true
				for _, x := range e.GetConnections() {
					old, now := x.OldConnection, x.NewConnection
					isStation := p.Calls[now.Call].Find(func(c *callgraph.Channel) bool { return c.Device == now.Device && c.IsPhone() }) != nil
					if isStation && p.Wanted(now.Device) && !reported[[2]string{old.Call, old.Device}] {
						t.Errorf("%s, begun after event %d: %s lists %s, whose connection was never reported", name, begin, e.Type, old.Device)
					}
					reported[[2]string{now.Call, now.Device}] = true
					checked++
				}
			}
			for _, m := range events[begin+1:] {
				p.Take(m)
			}
		}
	}
	if checked == 0 {
		t.Error("no recording has a transfer or conference")
	}
}

// factLog is a sink that keeps its facts.
type factLog []*fsmpb.Fact

func (l *factLog) Submit(f *fsmpb.Fact)         { *l = append(*l, f) }
func (l *factLog) LastOrdinal() uint64          { return uint64(len(*l)) }
func (l *factLog) AfterApplied(func(bool))      {}
func (*factLog) SubmitRaw(driver.RawEvent) bool { return false }

// heardOne is a state that has one event.
type heardOne struct {
	driver.State
	event string
}

func (h heardOne) Applied(event string) (some, all bool) { return event == h.event, event == h.event }

func TestSnapshotBeforeAMergerIsNoPartOfItsEvent(t *testing.T) {
	m := trunkChannel("any")
	for heard, want := range map[string]int{"another": 3, eventID(m): 2} {
		s := new(fsmpb.DeviceSnapshot)
		facts, sent := []*fsmpb.Fact{{}, driver.SnapshotFact(s), {}}, new(factLog)
		softswitch.Number(facts, eventID(m))
		c := newLeader(t).Conn
		c.o.State, c.Sink = heardOne{c.o.State, heard}, sent
		c.Forward(facts)
		if len(*sent) != want || s.Began != 1 || facts[1].Event != "" || facts[2].Part != 2 {
			t.Errorf("the state has event %s: sent %v, want %d facts, of which two are numbered", heard, *sent, want)
		}
	}
}
