package asterisk

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/ami"
)

// rows are those of Asterisk's Status, made of events.
type rows struct {
	ids []string
	of  map[string]map[string]string
}

func (r *rows) event(m *ami.Message) {
	for _, prefix := range []string{"", "Dest"} {
		id := m.Get(prefix + "Uniqueid")
		if id == "" || m.Get(prefix+"Channel") == "" {
			continue
		}
		if r.of[id] == nil {
			r.ids = append(r.ids, id)
			r.of[id] = map[string]string{"Uniqueid": id, "DNID": m.Get(prefix + "Exten")}
		}
		for _, key := range []string{"Channel", "ChannelStateDesc", "CallerIDNum", "CallerIDName", "ConnectedLineNum", "Linkedid"} {
			r.of[id][key] = m.Get(prefix + key)
		}
	}
	row := r.of[m.Get("Uniqueid")]
	switch m.Event() {
	case "Newchannel":
		if m.Get("ChannelStateDesc") == "Ring" {
			row["Application"] = "NoOp"
		}
	case "DialBegin":
		if r.of[m.Get("DestUniqueid")]["Application"] = "AppDial2"; row != nil {
			row["Application"], r.of[m.Get("DestUniqueid")]["Application"] = "Dial", "AppDial"
		}
	case "BridgeEnter":
		row["BridgeID"] = m.Get("BridgeUniqueid")
	case "BridgeLeave":
		row["BridgeID"] = ""
	case "Hangup":
		delete(r.of, m.Get("Uniqueid"))
		r.ids = slices.DeleteFunc(r.ids, func(id string) bool { return id == m.Get("Uniqueid") })
	}
}

func (r *rows) list() (list []*ami.Message) {
	for _, id := range r.ids {
		m := &ami.Message{Headers: []ami.Header{{Key: "Event", Value: "Status"}}}
		for key, value := range r.of[id] {
			m.Headers = append(m.Headers, ami.Header{Key: key, Value: value})
		}
		list = append(list, m)
	}
	return list
}

// joined are the names of calls that went into others, as the state is told them.
type joined map[string]string

func (j joined) told(f *fsmpb.Fact) {
	e := f.GetCall()
	for _, x := range append(e.GetConnections(), &fsmpb.ListItem{NewConnection: e.GetSubject(), OldConnection: e.GetSecondaryOld()}) {
		if was, is := x.GetOldConnection().GetCall(), x.GetNewConnection().GetCall(); was != "" && was != is {
			j[was] = is
		}
	}
}

// now is the name of the call that one went into, or its own.
func (j joined) now(name string) string {
	for j[name] != "" {
		name = j[name]
	}
	return name
}

// talks writes down who talks to whom; not ok: somebody is on the way to somebody else.
func (j joined) talks(p *pbxModel) (list string, ok bool) {
	for _, c := range p.Channels {
		if c.IsHangingUp() { // a connection that began during a consultation keeps the transferer until its Hangup
			return "", false
		}
	}
	var all []string
	for _, c := range p.Calls {
		for _, x := range c.Channels {
			if (x.IsCaller() || x.HasAnswered()) && (p.IsAlone(x) || x.IsHangingUp()) {
				return "", false
			}
		}
		for _, device := range c.Talking("") {
			all = append(all, j.now(c.Name)+" "+device)
		}
	}
	slices.Sort(all)
	return strings.Join(all, ", "), private(p.Graph, "due").Len()+private(p.Graph, "stale").Len()+private(p.Graph, "arrivals").Len() == 0
}

// stateOf is a state that has the calls of a model.
func stateOf(p *pbxModel) callgraph.Known {
	return func(device string) (parts []driver.Call) {
		for _, c := range p.Calls {
			if c.Part(device) != nil {
				part := driver.Call{Tracking: []string{c.Name}}
				for _, x := range c.Parts {
					part.Connections = append(part.Connections, driver.Connection{Device: x.Device, State: x.State})
				}
				parts = append(parts, part)
			}
		}
		return parts
	}
}

// atOnce is how many events tell of one moment: Asterisk's lists can't say that a call is just being
// transferred, parked or picked up.
const atOnce = 7

// Whenever a connection begins, it soon has the calls that those have that were there before, under
// names that the state knows: also if the node begins, too, and its own state is of long ago.
func TestBeginsMidway(t *testing.T) {
	for _, current := range []bool{true, false} {
		t.Run(fmt.Sprintf("current=%t", current), func(t *testing.T) { beginsMidway(t, current) })
	}
}

func beginsMidway(t *testing.T, current bool) {
	for _, name := range short.First(slices.Sorted(maps.Keys(expected))) {
		events, _, _ := recorded(t, name)
		if name == "dialler-calls-customer" && !current {
			continue // no list has the number that an Originate dialled
		}
		for begin := range events {
			if begin > 0 && handlers[events[begin-1].Event()] == nil {
				continue
			}
			start := before(t)
			live, r, told := loadModel(start, everybody, nobody), newPBX(start), make(joined)
			live.Emit = told.told
			for _, m := range events[:begin] {
				live.Take(m)
				r.event(m)
			}
			state := callgraph.Known(nobody)
			if current {
				state = stateOf(live)
			}
			loaded := loadModel(r.lists(start.devices), everybody, state)
			for i, m := range events[begin:] {
				want, settled := told.talks(live)
				if settled {
					loaded.Adopt(state) // as when it leads
				}
				if got, _ := told.talks(loaded); settled && got != want && i >= atOnce {
					t.Errorf("%s, begun before %d %s, %d events later: %q, want %q", name, begin, events[begin].Event(), i, got, want)
					break
				}
				live.Take(m)
				loaded.Take(m)
			}
		}
	}
}

// Phones that are paged are called, not callers, also for a connection that begins while they ring.
func TestPageBegunMidway(t *testing.T) {
	events, _, _ := recorded(t, "page")
	live, r := loadModel(lists{}, everybody, nobody), rows{of: make(map[string]map[string]string)}
	for _, m := range events {
		if m.Event() == "BridgeEnter" {
			break
		}
		live.Take(m)
		r.event(m)
	}
	const want = "1004 connected, 1010 alerting, 1011 alerting"
	if by, listed := live.shape(), loadModel(lists{channels: r.list()}, everybody, nobody).shape(); by != want || listed != want {
		t.Errorf("by events %s, by lists %s, want %s", by, listed, want)
	}
}

// Whatever Asterisk leaves out, nothing panics.
func TestHalfTold(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for name := range expected {
		events, rows, _ := recorded(t, name)
		for range 20 {
			p := loadModel(before(t), everybody, nobody)
			for _, m := range events {
				if random.IntN(10) == 0 {
					continue
				}
				some := &ami.Message{Headers: slices.Clone(m.Headers)}
				if random.IntN(10) == 0 {
					at := 1 + random.IntN(len(some.Headers)-1)
					some.Headers = slices.Delete(some.Headers, at, at+1)
				}
				p.Take(some)
			}
			p = loadModel(lists{channels: rows, span: events[random.IntN(len(events)):]}, everybody, nobody)
			for _, device := range []string{"1001", "7001"} {
				p.Snapshot(device)
			}
		}
	}
}
