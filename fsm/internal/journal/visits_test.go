package journal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// twoQueues is subscribed with C as a second queue.
func twoQueues(t *testing.T) *fsmtest.Rig {
	r := subscribed(t)
	r.Change("C", func(d *fsmpb.Device) { d.Kind = fsmpb.DeviceKind_ACD })
	return r
}

// sayWithExits is say for lines that may end in "! " and a QueueExit.
func sayWithExits(r *fsmtest.Rig, lines string) {
	for line := range strings.Lines(lines) {
		line, exit, _ := strings.Cut(strings.TrimSpace(line), " ! ")
		e := r.Parse(line)
		e.QueueExit = fsmpb.QueueExit(fsmpb.QueueExit_value["EXIT_"+exit])
		r.Now += 1000
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	}
}

// visits lists the visits of all records, with wait and talk in seconds.
func visits(r *fsmtest.Rig) string {
	var all []string
	for id := uint64(1); id <= r.M.View().Counters().Call; id++ {
		c, _ := r.M.View().CallRecord("pbx", id)
		for _, v := range c.GetVisits() {
			all = append(all, fmt.Sprintf("%s %v%s %d+%d", v.Queue, v.Result, strings.TrimRight(" "+v.AnsweredBy, " "), v.WaitMs/1000, v.TalkMs/1000))
		}
	}
	return strings.Join(all, ", ")
}

const (
	queued      = "Q: Queued x/Q calling=55 called=Q\n"
	distributed = queued + "Q: Diverted x/Q to=A cause=distributed\nA: Delivered x/A calling=55 called=Q last=Q\n"
	served      = distributed + "A: Established x/A calling=55 called=Q\n"
)

func TestVisits(t *testing.T) {
	for name, c := range map[string]struct{ events, want string }{
		"distributed":      {served + "A: Held x/A\nA: ConnectionCleared x/55\nA: ConnectionCleared x/A", "Q ANSWERED A 3+2"},
		"rings at agent":   {distributed, "Q WAITING 2+0"},
		"free agent":       {"A: Delivered x/A calling=55 called=Q last=Q\nA: Established x/A\nA: ConnectionCleared x/A", "Q ANSWERED A 1+1"},
		"queue stays":      {queued + "A: Delivered x/A last=Q\nA: Established x/A\nQ: Diverted x/Q to=A\nA: ConnectionCleared x/A", "Q ANSWERED A 2+2"},
		"abandoned":        {queued + "Q: ConnectionCleared x/55\nQ: ConnectionCleared x/Q", "Q ABANDONED 1+0"},
		"caller unseen":    {queued + "Q: ConnectionCleared x/Q", "Q ABANDONED 1+0"},
		"while it rings":   {distributed + "A: ConnectionCleared x/55\nA: ConnectionCleared x/A", "Q ABANDONED 3+0"},
		"agent is missing": {distributed + "A: Diverted x/A to=Q\nQ: Queued x/Q\nQ: Diverted x/Q to=B\nB: Delivered x/B last=Q\nB: Established x/B", "Q ANSWERED B 7+0"},
		"time-out":         {queued + "Q: Diverted x/Q to=C cause=queueTimeOverflow\nC: Queued x/C\nC: ConnectionCleared x/55", "Q TIMED_OUT 1+0, C ABANDONED 1+0"},
		"overflow":         {queued + "Q: Diverted x/Q to=C\nC: Queued x/C", "Q DIVERTED 1+0, C WAITING 0+0"},
		"to a mailbox":     {queued + "Q: Diverted x/Q to=V\nV: Delivered x/V last=Q\nV: Established x/V\nV: ConnectionCleared x/55", "Q DIVERTED 1+0"},
		"to the network":   {queued + "Q: Diverted x/Q to=66", "Q DIVERTED 1+0"},
		"two at once":      {queued + "C: Queued x/C\nA: Delivered x/A last=Q\nA: Established x/A last=Q", "Q ANSWERED A 3+0, C DIVERTED 2+0"},
		"waits at a phone": {"A: Queued x/A calling=55 called=A\nA: Established x/A", ""},

		"stated key":        {queued + "Q: ConnectionCleared x/Q ! KEY", "Q EXITED 1+0"},
		"stated time-out":   {queued + "Q: Diverted x/Q to=? ! TIMEOUT\nA: Delivered x/A last=Q\nA: Established x/A", "Q TIMED_OUT 1+0"},
		"same queue again":  {queued + "Q: Diverted x/Q to=? ! TIMEOUT\nQ: Queued x/Q\nQ: ConnectionCleared x/Q ! ABANDONED", "Q TIMED_OUT 1+0, Q ABANDONED 1+0"},
		"stated before own": {queued + "A: Delivered x/A last=Q\nQ: Diverted x/Q to=A ! ANSWERED\nA: Established x/A\nA: ConnectionCleared x/A", "Q ANSWERED A 2+2"},

		"blind transfer back": {served + "A: Transferred x/A other=Q list=x/55<x/55:connected,x/Q:queued\nQ: ConnectionCleared x/55", "Q ANSWERED A 3+1, Q ABANDONED 1+0"},
	} {
		t.Run(name, func(t *testing.T) {
			r := twoQueues(t)
			if sayWithExits(r, c.events); visits(r) != c.want {
				t.Errorf("got %q, want %q", visits(r), c.want)
			}
		})
	}
}

func TestTransferIntoAQueueCountsEachVisitOnce(t *testing.T) {
	for result, id := range map[string]uint64{"x": 1, "y": 2, "z": 3} {
		r := twoQueues(t)
		say(r, served+fmt.Sprintf(`A: Held x/A
			A: Originated y/A calling=A called=C
			C: Queued y/C calling=A called=C
			A: Transferred x/A second=y/A other=C list=%[1]s/55<x/55:connected,%[1]s/C<y/C:queued
			C: Diverted %[1]s/C to=B
			B: Delivered %[1]s/B last=C
			B: Established %[1]s/B
			B: ConnectionCleared %[1]s/B`, result))
		c, _ := r.M.View().CallRecord("pbx", id)
		if got := visits(r); got != "Q ANSWERED A 3+4, C ANSWERED B 4+1" || len(c.Visits) != 2 {
			t.Errorf("result %s: %s in %v", result, got, c)
		}
		if !slices.ContainsFunc(c.Parties, func(p *fsmpb.CallParty) bool { return p.Device == "Q" }) {
			t.Errorf("result %s: the first queue's readers cannot see %v", result, c)
		}
	}
}

func TestVisitAcrossAnOutage(t *testing.T) {
	for want, calls := range map[string]map[string][]string{
		"Q WAITING":    {"Q": {"x:queued calling=55 called=Q parties=55:connected,Q:queued"}},
		"Q ANSWERED B": {"B": {"x:connected calling=55 called=Q parties=55:connected,B:connected"}},
		"Q UNKNOWN":    nil,
	} {
		for _, away := range []int64{state.Second, links.DefaultLinger} {
			r := subscribed(t)
			say(r, queued)
			r.Down().Pass(away).Claim("one")
			resync(r, calls)
			if got := visits(r); !strings.HasPrefix(got, want) || strings.Contains(got, ",") {
				t.Errorf("after %d ms: got %q, want one visit %s; records %s", away, got, want, records(r))
			}
		}
	}
}

func TestLevel12RecordsHaveNothingNew(t *testing.T) {
	r := subscribed(t)
	r.Raise(12)
	say(r, served+"A: Held x/A\nA: Originated y/A calling=A called=B linkage=L")
	for c := range r.M.View().CallRecords() {
		if len(c.Visits)+len(c.SwitchCallIds)+len(c.LinkageIds) > 0 || c.ConsultedFrom != 0 {
			t.Errorf("record %v", c)
		}
	}
}
