package active

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
)

// readyWait bounds two waits before clients receive the status normal: for monitors while the switch
// responds for none, and for the snapshots of devices with calls.
const readyWait = 3 * time.Second

// progress is how far an epoch has come.
type progress int

const (
	// starting waits for the monitors.
	starting progress = iota
	// announcing waits for the response to driver.Capabilities.NotifyReady, and announced has it.
	announcing
	announced
	// resyncing has reported the switch ready, and waits for the remaining snapshots.
	resyncing
	// verified has no device that is due for a snapshot. An audit may follow.
	verified
)

// readiness reports an epoch's progress to the switch, the clients and the operators.
type readiness struct {
	link       *Link
	progress   progress
	monitorsUp time.Time // zero: some have always been missing
	onTrial    bool      // at the last step
}

func (r *readiness) isReady() bool { return r.progress >= resyncing }

// step reports the switch ready once each wanted monitor runs, is refused or is ignored.
func (r *readiness) step(ctx context.Context, v *fsm.State) {
	l := r.link
	if !r.isReady() && (!l.fenced || !l.hasApplied(v, 0) || l.monitors.coming(v)) {
		return
	}
	r.followTrial(v)
	if r.progress == starting {
		r.announce(v)
	}
	if r.progress == announced {
		r.reportReady(ctx, v)
	}
	if r.progress == resyncing && v.Census(l.sw).Unverified == 0 {
		r.progress = verified
		l.node.Mark(failover.Verified, l.sw)
		l.log.Info("resync complete", "epoch", l.epoch)
	}
}

// announce reports readiness to a switch that wants it, once the devices with calls are resynced.
func (r *readiness) announce(v *fsm.State) {
	l := r.link
	if l.c.Conn.Capabilities().NotifyReady == nil || r.onTrial {
		r.progress = announced
		return
	}
	if r.monitorsUp.IsZero() {
		r.monitorsUp = time.Now()
	}
	end := r.monitorsUp.Add(readyWait)
	for d := range v.Unverified(l.sw) {
		if len(d.Calls) > 0 && !l.node.SkipResync && time.Now().Before(end) {
			l.wakeAt(end)
			return
		}
	}
	r.progress = announcing
	r.sendAnnouncement(func() { r.progress = announced })
}

// followTrial makes up for the announcements that a trial has suppressed, once it ends.
func (r *readiness) followTrial(v *fsm.State) {
	was := r.onTrial
	r.onTrial = v.OnTrial(r.link.sw)
	if was && !r.onTrial && r.link.c.Conn.Capabilities().NotifyReady != nil {
		r.sendAnnouncement(func() {})
	}
}

func (r *readiness) sendAnnouncement(done func()) {
	l := r.link
	l.c.Conn.Capabilities().NotifyReady(func(err error) {
		if err != nil {
			l.log.Warn("cannot report readiness to the switch", "error", err)
		}
		l.c.Mailbox.Post(done)
	})
}

func (r *readiness) reportReady(ctx context.Context, v *fsm.State) {
	l := r.link
	r.progress = resyncing
	l.node.Mark(failover.MonitorsUp, l.sw)
	l.log.Info("monitors are up", "monitors", l.c.Conn.Info().Monitors, "unverified", v.UnverifiedCount())
	ready := &fsmpb.SwitchReady{Switch: l.sw, Epoch: l.epoch}
	l.term.proposals.Go(func() {
		_, err := l.node.Propose(ctx, "switch ready", &fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: ready}})
		if err == nil {
			l.node.Mark(failover.Normal, l.sw)
		}
	})
}
