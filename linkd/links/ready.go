package links

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/links/driver"
)

// readyWait bounds the wait for monitors of which none comes up any more, and for the
// snapshots of devices with live calls, before clients hear normal: what isn't compared
// by then is marked so.
const readyWait = 3 * time.Second

// readiness is how far a claimed switch is on its way to normal.
type readiness struct {
	a          *activeLink
	monitorsUp time.Time // zero: some are missing
	asked      bool      // the switch was told that this node is up to date
	told       bool      // that is over
	ready      bool      // clients hear normal
	verified   bool      // everything was compared with the switch
}

// step says that the switch is ready once each wanted monitor is up or refused, or the
// switch doesn't answer for it; and notes when everything was compared with the switch
// for the first time in this epoch.
func (r *readiness) step(ctx context.Context, v *fsm.State) {
	a := r.a
	if !r.ready {
		if !a.fenced || !a.knows(v, 0) || a.monitors.coming(v) || !r.upToDate(v) {
			return
		}
		r.ready = true
		a.m.o.Mark(failover.MonitorsUp, a.sw)
		a.log.Info("monitors are up", "monitors", a.conn.Info().Monitors, "unverified", v.UnverifiedCount())
		a.leader.wg.Go(func() {
			_, err := a.m.propose(ctx, "switch ready", &fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{
				Switch: a.sw, Epoch: a.epoch,
			}}})
			if err == nil {
				a.m.o.Mark(failover.Normal, a.sw)
			}
		})
	}
	if r.verified || v.Census(a.sw).Unverified > 0 {
		return
	}
	r.verified = true
	a.m.o.Mark(failover.Verified, a.sw)
	a.log.Info("resync complete", "epoch", a.epoch)
}

// upToDate tells whether a switch that wants to know that this node is up to date was
// told so: it has its monitors up, and has compared what is live. Other switches don't
// want to know.
func (r *readiness) upToDate(v *fsm.State) bool {
	conn, ok := r.a.conn.(driver.Readier)
	if !ok || r.told {
		return true
	}
	if r.monitorsUp.IsZero() {
		r.monitorsUp = time.Now()
	}
	end := r.monitorsUp.Add(readyWait)
	for d := range v.Unverified(r.a.sw) {
		if len(d.Calls) > 0 && !r.a.m.o.SkipResync && time.Now().Before(end) {
			r.a.wakeAt(end)
			return false
		}
	}
	if !r.asked {
		r.asked = true
		conn.Ready(func(err error) {
			if err != nil {
				r.a.log.Warn("cannot report readiness to the switch", "error", err)
			}
			r.a.post(func() { r.told = true })
		})
	}
	return r.told
}
