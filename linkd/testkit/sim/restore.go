package sim

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// Restore takes an image of every voter's disk, and returns all voters to it when the fault ends. The cluster
// then forgets events that its clients have received, which the other judges cannot follow. It must therefore
// be the only fault of a run's last episode, and it has a judge of its own.
const Restore Kind = "restore"

const (
	// restoreTime is how long the voters are down. A cluster takes a shorter outage for a failover.
	restoreTime = 11 * time.Second
	// trafficAfterRestore is long enough for new calls to get the IDs of the lost history, if they can.
	trafficAfterRestore = 10 * time.Second
)

// DrawRestore ends one run in four with a Restore. An edge or an island would keep newer data than the voters.
func (o *Options) DrawRestore() {
	rnd := rand.New(rand.NewPCG(o.Seed, 11))
	if rnd.IntN(4) == 0 && !o.has(Edge) && !o.Island {
		o.Episodes = append(o.Episodes, Episode{{Kind: Restore, For: 3000 + rnd.IntN(20000)}})
	}
}

// lostHistory is what a Restore has made the cluster forget.
type lostHistory struct {
	// imageCalls has the calls that were live when the images were taken.
	imageCalls []uint64
	// dialling has the public IDs of those that had not started for applications yet.
	dialling []string
	// lastCall is the highest ID that the lost history has given to a call.
	lastCall uint64
	endedAt  time.Time
}

func restoreImages(ctx context.Context, m *machine, _ int) {
	w := m.w
	idleInstant(time.Millisecond)
	images := make(map[*machine]image)
	for _, voter := range w.machines {
		files, err := voter.disk.copyFiles()
		if err != nil {
			w.fail("take an image of %s: %v", voter.id, err)
		}
		images[voter] = files
	}
	w.lost.imageCalls = w.liveCalls()
	if v := w.leadersView(); v != nil {
		for c := range v.Calls() {
			if record, _ := v.CallRecord(c.Switch, v.RecordID(c.Id)); record.GetSequence() == 0 {
				w.lost.dialling = append(w.lost.dialling, fmt.Sprint(v.PublicCallID(c.Id)))
			}
		}
	}
	for ; ctx.Err() == nil; time.Sleep(step) {
		w.lost.lastCall = slices.Max(append(w.liveCalls(), w.lost.lastCall))
	}
	for _, voter := range w.machines {
		defer voter.down(voter.crash)()
	}
	w.oracle.forgetHistory()
	for _, voter := range w.machines {
		voter.replaceFiles(images[voter])
		voter.disk.forgetWrites()
		voter.voted.Store(0)
	}
	for _, a := range w.attached {
		if app, ok := a.(*appClient); ok {
			app.expectRestore(w.lost.dialling)
		}
	}
	w.lost.endedAt = time.Now()
	time.Sleep(restoreTime)
}

// liveCalls returns the IDs of the calls that any voter has.
func (w *world) liveCalls() []uint64 {
	ids := make(map[uint64]bool)
	for _, m := range w.machines {
		if n := m.running(); n != nil {
			for c := range n.Replica().View().Calls() {
				ids[c.Id] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(ids))
}

// judgeRestore requires the cluster to be whole again, new calls to get new IDs, and each client to have the
// switch's calls after a report of the loss. The application checks its own IDs as it receives them.
func (w *world) judgeRestore() {
	if !w.await(settleLimit, w.incomplete) {
		return
	}
	for began := time.Now(); time.Since(began) < trafficAfterRestore; time.Sleep(step) {
		for _, id := range w.liveCalls() {
			if id <= w.lost.lastCall && !slices.Contains(w.lost.imageCalls, id) {
				w.fail("a new call has the ID %d, which the lost history has used", id)
				return
			}
		}
	}
	for _, d := range w.domains {
		d.eachModel((*model.Model).Pause)
		defer d.eachModel((*model.Model).Resume)
	}
	w.await(settleLimit, func() string {
		for _, d := range w.domains {
			if d.notified.Load() < w.lost.endedAt.UnixMilli() {
				return "the client of " + d.name + " has received no messagesLost"
			}
			if differs := d.disagreement(); differs != "" {
				return differs
			}
		}
		if !w.sameStates() {
			return "the nodes never have the same entries"
		}
		return w.clientDisagreement()
	})
}

// await fails the run unless lacks returns an empty text within a time.
func (w *world) await(limit time.Duration, lacks func() string) bool {
	for began := time.Now(); !w.failed(); time.Sleep(step) {
		why := lacks()
		if why == "" {
			return true
		}
		if time.Since(began) > limit {
			w.fail("%s after the restore: %s", limit, why)
		}
	}
	return false
}
