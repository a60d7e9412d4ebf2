package asterisk

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// indexEntries returns the contents of a graph's indexes.
func indexEntries(g *callgraph.Graph) (lines []string) {
	for _, index := range []string{"byEndpoint", "byQueue", "byParty", "bySpace"} {
		for name, list := range private(g, index).Seq2() {
			for _, object := range list.Seq2() {
				lines = append(lines, fmt.Sprintln(index, name, object.Elem().Field(0)))
			}
		}
	}
	for c := range private(g, "consulted").Seq() {
		id := c.Elem().Field(0).String()
		if x := g.Channels[id]; x == nil || x.IsConsulting() || !private(x, "recalls").IsZero() {
			lines = append(lines, "consulted "+id)
		}
	}
	slices.Sort(lines)
	return lines
}

// A restored graph has new indexes and notes, so it shows a change that either has missed.
func TestIndexesAndCheckpointsFollowEveryEvent(t *testing.T) {
	check := func(flow string, events []*ami.Message, names callgraph.Directory) {
		p, state := loadModel(before(t), names, nobody), newCentre()
		var writer callgraph.Writer
		for i, m := range events {
			if handlers[m.Event()] == nil {
				continue
			}
			p.Take(m)
			state.apply(writer.Next(p.Graph, state, 1, "", false, false))
			if !maps.Equal(state.notes, p.Notes()) {
				t.Fatalf("%s, event %d: the checkpoint is\n%v\nwant\n%v", flow, i, state.notes, p.Notes())
			}
			restored, _ := callgraph.Restore(state.notes, names)
			if got, want := indexEntries(p.Graph), indexEntries(restored); !slices.Equal(got, want) {
				t.Fatalf("%s, event %d: the indexes have\n%s", flow, i, differing(got, want))
			}
		}
	}
	for _, flow := range slices.Concat(slices.Sorted(maps.Keys(expected)), slices.Sorted(maps.Keys(multiStep))) {
		events, _, _ := recorded(t, flow)
		check(flow, events, everybody)
	}
	for flow := range neighbourFlows {
		events, names := neighbourFlow(t, flow, fsm.MaxLevel)
		check(flow, events, names)
	}
}

func TestDialTargetsAreThoseOfDials(t *testing.T) {
	const data = "Local/1010@group/n&PJSIP/5550142@trunk&DAHDI/g0/555&PJSIP/1001,30,U(PJSIP/9)"
	for _, to := range []string{"Local/1010@group", "PJSIP/trunk", "DAHDI/g0", "PJSIP/1001", "PJSIP/100", "PJSIP/9", "SIP/trunk"} {
		if got, want := slices.Contains(dialTargets(data), to), dials(data, to) != ""; got != want {
			t.Errorf("%s is a target: %t, want %t", to, got, want)
		}
	}
}

func TestQueuesCallsAreNotReadForEachCaller(t *testing.T) {
	c, g := busyCentre(0)
	var l lists
	for i := range 50 {
		caller := g.create(fmt.Sprintf("PJSIP/carrier-%08x", i), "", fmt.Sprint(5550000+i), "Up")
		l.channels = append(l.channels, g.message("Status", append(caller.headers(""), "Application", "Queue")...))
		l.queues = append(l.queues, g.message("QueueEntry", "Queue", "7000", "Uniqueid", caller.id))
	}
	reads := make(map[string]int)
	p := loadModel(l, c.names, func(device string) []driver.Call {
		reads[device]++
		return nil
	})
	if calls := len(p.Snapshot("7000").Calls); calls != 50 || reads["7000"] > 2 {
		t.Errorf("the queue has %d calls, and was read from the state %d times", calls, reads["7000"])
	}
}

func TestOnlyOtherTenantsChangesMayWaitForACheckpoint(t *testing.T) {
	waited := false
	for flow := range neighbourFlows {
		events, names := neighbourFlow(t, flow, fsm.MaxLevel)
		p, state := loadModel(lists{}, names, nobody), newCentre()
		var writer callgraph.Writer
		for i, m := range events {
			p.Take(m)
			urgent := p.HasUrgentChanges()
			for _, note := range slices.Concat(writer.Next(p.Graph, state, 1, "", false, false)...) {
				c := p.Channels[strings.TrimPrefix(note.Key, channelNote)]
				if urgent || !c.InCall() {
					continue
				}
				waited = true
				if !c.IsShared() || c.Call.Crosses() || m.Get("Variable") == "ticket" {
					t.Errorf("%s, event %d: the note of %s waits", flow, i, c.Name)
				}
			}
		}
	}
	if !waited {
		t.Error("no note waited")
	}
}
