package sim

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/host"
)

// varied draws a switch whose copies differ per monitor and per link, lag, and repeat.
func varied(t *testing.T, rnd *rand.Rand) func(*switchsim.Options) {
	yes := func() bool { return rnd.IntN(2) == 0 }
	lag := func() time.Duration { return time.Duration(rnd.IntN(3)*rnd.IntN(40)) * time.Millisecond }
	return func(o *switchsim.Options) {
		o.CSTA.Variety = cstaface.Variety{Extras: true, Stamps: yes(), LinkLag: lag(), MonitorLag: lag()}
		o.CSTA.NoLinkage, o.CSTA.Rename = yes(), []host.Rename{host.RenameOff, host.RenameDistinct, host.RenameSwapped}[rnd.IntN(3)]
		o.Habits.KeepCaller, o.Habits.CalleeFirst, o.Habits.HideCallers = yes(), yes(), yes()
		o.Habits.TrunkConnections = o.Habits.HideCallers
		t.Logf("seed %d: %+v, no linkage: %t, call IDs: %s, %+v", o.Seed, o.CSTA.Variety, o.CSTA.NoLinkage, o.CSTA.Rename, o.Habits)
	}
}

// relaySeed draws a switch and ten changes of the leader or its link.
func relaySeed(t *testing.T, o Options, seed uint64) Options {
	from := []Kind{Crash, Crash, Crash, Restart, Transfer, Partition, Isolation, LinkDrop}
	rnd := rand.New(rand.NewPCG(seed, 2))
	o.Seed, o.Relay, o.Strict, o.Switch, o.Episodes = seed, true, true, varied(t, rnd), nil
	for range 10 {
		o.Episodes = append(o.Episodes, Episode{{Kind: from[rnd.IntN(len(from))], At: rnd.IntN(2000), For: 100 + rnd.IntN(4000), Variant: rnd.IntN(100)}})
	}
	return o
}

// relayFailovers runs seeds from SIM_SEED on until the leader or its link has changed
// SIM_FAILOVERS times.
func relayFailovers(t *testing.T, o Options) {
	var total Result
	for seed := uint64(setting(t, "SIM_SEED", 1)); total.Failovers < setting(t, "SIM_FAILOVERS", short.Or(1, 5)); seed++ {
		r := mustHold(t, relaySeed(t, o, seed))
		total.Failovers, total.Events = total.Failovers+max(r.Failovers, 1), total.Events+r.Events
	}
	if t.Logf("%d failovers, %d events compared", total.Failovers, total.Events); total.Events == 0 {
		t.Error("nothing was compared")
	}
}

func TestRelayWithHotStandby(t *testing.T) { relayFailovers(t, Options{}) }

func TestRelayWithWarmStandby(t *testing.T) {
	short.Skip(t)
	relayFailovers(t, Options{Traits: []Trait{Warm}})
}

// A call begins just before a crash, and its first copy reaches the other link after the claim.
// Without linkage IDs or a calling party, no snapshot could identify it. Scheduling varies, so
// the seed runs several times.
func TestCallIDLearntAfterTheClaim(t *testing.T) {
	short.Skip(t)
	for range 4 {
		o := relaySeed(t, Options{}, 101)
		o.Episodes = o.Episodes[:5]
		mustHold(t, o)
	}
}
