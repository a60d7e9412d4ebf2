package anchor_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sort"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// A switch sends the same events on two links, and the leader crashes at a random moment. The Raft
// log, the standby's backlog and its later events must add up to what the switch sent, unless the
// standby reports a gap.

var phones = []string{"1000", "1001", "1002", "1003"}

const queue = "1900" // never silent

// conditions bound the stalls of both links, of the standby's Raft log, and of single monitors,
// whose events responses overtake.
type conditions struct {
	link, log, monitor time.Duration
	omitted            int // the standby's link lacks one in so many committed events
}

type outcome string

const (
	exact       outcome = "exact"
	reportedGap outcome = "reported gap"
	duplicate   outcome = "duplicate"
	silentLoss  outcome = "silent loss"
)

type sentEvent struct {
	at     time.Duration
	device string
	typ    string
	call   int // 0: an agent event
}

func (e sentEvent) on(link string) *fsmpb.Fact {
	if e.call == 0 {
		return event(e.device + " " + e.typ)
	}
	return event(fmt.Sprintf("%s %s %s-%d 555%d", e.device, e.typ, link, e.call, e.call))
}

func between(r *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(r.Int64N(int64(most-least)))
}

func traffic(r *rand.Rand, until time.Duration) (all []sentEvent) {
	calls := 0
	for _, device := range append(slices.Clone(phones), queue) {
		at := between(r, 0, 3*time.Second)
		send := func(call int, pause time.Duration, types ...string) {
			for _, typ := range types {
				all = append(all, sentEvent{at, device, typ, call})
				at += between(r, pause/40, pause)
			}
		}
		for calls++; at < until; calls++ {
			if device == queue {
				send(calls, 200*time.Millisecond, "QUEUED", "DIVERTED")
				continue
			}
			send(calls, 2*time.Second, "DELIVERED", "ESTABLISHED")
			for range r.IntN(3) {
				send(calls, 2*time.Second, "HELD", "RETRIEVED")
			}
			send(calls, 2*time.Second, "CONNECTION_CLEARED")
			for range 1 + r.IntN(2) {
				send(0, 2*time.Second, "AGENT_NOT_READY_EVENT", "AGENT_READY_EVENT")
			}
		}
	}
	slices.SortStableFunc(all, func(a, b sentEvent) int { return cmp.Compare(a.at, b.at) })
	return all
}

// stalls are the periods in which a path delivers nothing.
type stalls [][2]time.Duration

func drawStalls(r *rand.Rand, longest time.Duration) (s stalls) {
	for at := between(r, 0, 10*time.Second); longest > 0 && at < time.Minute; at += between(r, time.Second, 15*time.Second) {
		from := at
		at += between(r, 0, longest)
		s = append(s, [2]time.Duration{from, at})
	}
	return s
}

// release returns when the path delivers what it was given at some time.
func (s stalls) release(at time.Duration) time.Duration {
	for _, stall := range s {
		if stall[0] <= at && at < stall[1] {
			at = stall[1]
		}
	}
	return at
}

// agenda runs actions in the order of their times.
type agenda []action

type action struct {
	at time.Duration
	do func()
}

func (a *agenda) add(at time.Duration, do func()) {
	*a = slices.Insert(*a, sort.Search(len(*a), func(i int) bool { return (*a)[i].at > at }), action{at, do})
}

func (a agenda) run() {
	began := time.Now()
	for _, next := range a {
		time.Sleep(next.at - time.Since(began))
		next.do()
	}
}

// tally is what clients receive.
type tally struct {
	delivered []sentEvent
	reported  bool
}

func (t *tally) outcome(sent []sentEvent) outcome {
	if t.reported {
		return reportedGap
	}
	result := exact
	for _, device := range append(slices.Clone(phones), queue) {
		of := func(events []sentEvent) (list []sentEvent) {
			for _, e := range events {
				if e.at = 0; e.device == device {
					list = append(list, e)
				}
			}
			return list
		}
		if got, want := of(t.delivered), of(sent); len(got) < len(want) {
			return silentLoss
		} else if !slices.Equal(got, want) {
			result = duplicate
		}
	}
	return result
}

func crash(seed uint64, c conditions, v *fsm.State, sw *fsm.Switch) (anchored *tally, sent []sentEvent) {
	const hop, commit = time.Millisecond, 5 * time.Millisecond
	r := rand.New(rand.NewPCG(seed, 1))
	monitorsUp := between(r, time.Second, 10*time.Second)
	crash := monitorsUp + between(r, 8*time.Second, 25*time.Second)
	sent = traffic(r, crash+15*time.Second)
	active, standby, log := drawStalls(r, c.link), drawStalls(r, c.link), drawStalls(r, c.log)
	claim := log.release(crash) + 40*time.Millisecond
	fence := standby.release(claim) + hop

	link := []string{"a", "b"}[seed%2]
	b := anchor.New(sw, link, 10000, 0)
	anchored = new(tally)
	var plan agenda
	activeMonitor, standbyMonitor := map[string]stalls{}, map[string]stalls{}
	for _, d := range append(slices.Clone(phones), queue) {
		activeMonitor[d], standbyMonitor[d] = drawStalls(r, c.monitor), drawStalls(r, c.monitor)
		plan.add(standby.release(monitorsUp)+hop, func() { b.Add(monitorUp(d)) })
	}
	origin := map[*fsmpb.Fact]sentEvent{}
	for _, e := range sent {
		proposed := active.release(activeMonitor[e.device].release(e.at)) + hop
		isCommitted := proposed+commit < crash
		if applied := log.release(proposed + commit); isCommitted {
			plan.add(applied, func() {
				b.Commit(committed(e.on("a")))
				anchored.delivered = append(anchored.delivered, e)
			})
		}
		if e.at <= monitorsUp || isCommitted && c.omitted > 0 && r.IntN(c.omitted) == 0 {
			continue
		}
		arrives := standby.release(standbyMonitor[e.device].release(e.at)) + hop
		plan.add(arrives, func() {
			f := e.on(link)
			if origin[f] = e; arrives <= claim {
				b.Add(f)
				return
			}
			if verdict := b.Judge(f); verdict != anchor.Skip {
				anchored.delivered, anchored.reported = append(anchored.delivered, e), anchored.reported || verdict == anchor.CommitAfterGap
			}
		})
	}
	for t := monitorsUp; ; {
		probeA := standby.release(t+anchor.MinAgreement) + hop
		proposed := active.release(probeA+hop) + hop
		probeL := log.release(proposed + commit)
		if t = standby.release(probeL+hop) + hop; proposed+commit >= crash || t >= claim {
			break
		}
		var round *anchor.Round
		plan.add(probeA, func() { round = b.Begin() })
		plan.add(probeL, func() { b.Commit(probeFact(round.Number)) })
		plan.add(t, func() { b.Finish(round, v) })
	}
	plan.add(claim, func() {
		anchored.reported = !b.Covers(v)
		_, _, backlog := b.Inherit(v, sw)
		for _, f := range backlog {
			anchored.delivered = append(anchored.delivered, origin[f])
		}
	})
	plan.add(fence, b.Fence)
	plan.run()
	return anchored, sent
}

// TestCrashes runs CRASHES (100) crashes under each condition.
func TestCrashes(t *testing.T) {
	crashes, err := strconv.Atoi(cmp.Or(os.Getenv("CRASHES"), "100"))
	if err != nil {
		t.Fatal(err)
	}
	v, sw := activeState(t, append(slices.Clone(phones), queue)...)
	for _, c := range []struct {
		name string
		conditions
		gaps bool // may be reported
	}{
		{"calm", conditions{}, false},
		{"links stall up to 1 s", conditions{link: time.Second}, false},
		{"the Raft log stalls up to 8 s", conditions{log: 8 * time.Second}, true},
		{"the standby lacks 1 event in 50", conditions{omitted: 50}, true},
		{"monitors lag up to 0.5 s", conditions{monitor: 500 * time.Millisecond}, true},
		{"monitors lag up to 3 s", conditions{monitor: 3 * time.Second}, true},
	} {
		outcomes := map[outcome]int{}
		for seed := range uint64(crashes) {
			synctest.Test(t, func(t *testing.T) {
				anchored, sent := crash(seed, c.conditions, v, sw)
				got := anchored.outcome(sent)
				if got != exact && (got != reportedGap || !c.gaps) {
					t.Errorf("%s, seed %d: %s", c.name, seed, got)
				}
				outcomes[got]++
			})
		}
		t.Logf("%s: %v", c.name, outcomes)
		if outcomes[exact] < crashes/2 {
			t.Errorf("%s: only %d of %d failovers were exact", c.name, outcomes[exact], crashes)
		}
	}
}
