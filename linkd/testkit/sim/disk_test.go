package sim

import (
	"cmp"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// logged counts the lines of the last episode that contain a text.
func logged(r Result, text string) int { return strings.Count(lastEpisode(r), text) }

// SIM_PROTOCOL selects the switch, and SIM_STALL the length of the faults in milliseconds.
func TestNodeExitsForItsDiskOnlyBesideAHealthyQuorum(t *testing.T) {
	const secondPerWrite = 2 // see diskDelay
	long := setting(t, "SIM_STALL", 12000)
	stall := func(node int) Fault { return Fault{StalledDisk, node, 1000, long, 0} }
	for name, test := range short.FirstNamed(map[string]struct {
		o      Options
		faults Episode
		exits  bool
	}{
		"stalled leader":                    {faults: Episode{stall(0)}, exits: true},
		"stalled follower":                  {faults: Episode{stall(1)}, exits: true},
		"slow leader":                       {faults: Episode{{SlowDisk, 0, 0, long, secondPerWrite}}, exits: true},
		"slow leader beside young standbys": {faults: Episode{{SlowDisk, 0, 0, long + 25000, secondPerWrite}, {SwitchCut, 1, 0, 7000, 0}, {LinkReset, 1, 100, 100, 0}, {SwitchCut, 2, 0, 7000, 0}, {LinkReset, 2, 100, 100, 0}}, exits: true},
		"slow follower":                     {faults: Episode{{SlowDisk, 1, 0, long, secondPerWrite}}},
		"slow storage":                      {faults: Episode{{SlowStorage, 0, 0, long, secondPerWrite}}},
		"stalled storage":                   {faults: Episode{{StalledStorage, 0, 0, 60000, 0}}},
		"one node":                          {o: Options{Nodes: 1}, faults: Episode{stall(0)}},
		"two of three":                      {faults: Episode{stall(0), stall(1)}},
		"both followers":                    {faults: Episode{stall(1), stall(2)}},
		"dead follower":                     {faults: Episode{{Crash, 1, 0, long + 3000, 0}, stall(0)}},
		"follower returns":                  {faults: Episode{{Crash, 1, 0, 6000, 0}, stall(0)}, exits: true},
		"followers are cut":                 {faults: Episode{{Cut, 0, 0, long + 3000, 1 << 2}, stall(0)}},
		"witness":                           {o: Options{Witness: true}, faults: Episode{stall(0)}, exits: true},
	}) {
		t.Run(name, func(t *testing.T) {
			o := test.o
			o.Seed, o.Episodes = uint64(setting(t, "SIM_SEED", 1)), []Episode{test.faults}
			o.Protocol = cmp.Or(Protocol(os.Getenv("SIM_PROTOCOL")), XML)
			r := mustHold(t, o)
			if exits := logged(r, "node is exiting"); exits > 0 != test.exits {
				t.Errorf("%d exits; want any: %t", exits, test.exits)
			}
			if r.Resynced+r.Needless > 0 {
				t.Error("the client received messagesLost")
			}
		})
	}
}

// Raft cannot step down while its main goroutine waits for the disk.
func TestPartitionedLeaderWithAStalledDiskIsIsolated(t *testing.T) {
	for name, x := range map[string]struct {
		faults Episode
		log    string
	}{
		"others elect a leader": {faults: Episode{{StalledDisk, 0, 0, 30000, 0}, {Partition, 0, 200, 30000, 0}}, log: "isolated: no contact"},
		"the majority returns": {
			faults: Episode{{StalledDisk, 0, 0, 14000, 0}, {Pause, 1, 200, 8000, 0}, {Pause, 2, 200, 8000, 0}}, log: "contact with a leader restored",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if r := mustHold(t, Options{Seed: 1, Relay: true, Episodes: []Episode{x.faults}}); logged(r, x.log) == 0 {
				t.Errorf("no node has logged %q", x.log)
			}
		})
	}
}

func TestLeadershipDoesNotReturnToASlowDisk(t *testing.T) {
	short.Skip(t)
	const fifthOfASecondPerWrite = 1 // see diskDelay
	r := mustHold(t, Options{Seed: 1, Delay: 15 * time.Millisecond, Episodes: []Episode{
		{{Nothing, 0, 0, 40000, 0}}, // leadership moves to the node beside the switch
		{{SlowDisk, 0, 0, 70000, fifthOfASecondPerWrite}},
	}})
	if exits, moves := logged(r, "node is exiting"), logged(r, "closer to the switches"); exits != 1 || moves != 0 {
		t.Errorf("%d exits and %d moves for proximity, want 1 and 0", exits, moves)
	}
}

// The edge's client needs a response to each request during the stall. The callers who arrive meanwhile
// must be routed after it, while the nodes still report their lag.
func TestRequestsAndRoutesOutlastAStall(t *testing.T) {
	short.Skip(t)
	stall := []Episode{{{StalledStorage, 0, 300, 35000, 0}}}
	mustHold(t, Options{Seed: 2, Brief: true, Traits: []Trait{Edge}, Episodes: stall})
	r := mustHold(t, Options{Seed: 2, Protocol: Asterisk, With: []ClientKind{Router}, Episodes: stall})
	if r.Routed == 0 {
		t.Error("no caller was routed")
	}
}

// The node may exit for that write, which the next episode would not expect.
func TestEpisodeLastsUntilItsSlowWritesEnd(t *testing.T) {
	short.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		d := new(disk)
		w := &world{machines: []*machine{{id: "n1", disk: d}}}
		d.delay.Store(int64(4 * time.Second))
		go (&mounted{disk: d}).await()
		time.Sleep(time.Second)
		d.delay.Store(0)
		for _, want := range []string{"n1 has a slow write in progress", "there is no leader"} {
			if got := w.incomplete(); got != want {
				t.Errorf("the cluster is incomplete because %q, want %q", got, want)
			}
			time.Sleep(4 * time.Second)
		}
	})
}

// Commits lag by more than 4 s before such a leader exits. A request of that time must reach its successor.
func TestRequestsWaitForASlowLeadersSuccessor(t *testing.T) {
	short.Skip(t)
	const secondPerWrite = 2 // see diskDelay
	mustHold(t, Options{Seed: 1, Brief: true, Hurried: true, Traits: []Trait{TwoLinks, BusyQueue, Sites}, Episodes: []Episode{
		{{Transfer, 1, 0, 100, 0}}, // the client stays on a follower
		{{SlowDisk, 0, 0, 8000, secondPerWrite}},
	}})
}
