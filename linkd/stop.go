package linkd

import (
	"context"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/internal/cluster/succession"
	"github.com/holdline/holdline/linkd/internal/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/process"
	"golang.org/x/time/rate"
)

const (
	// coverTime bounds the wait of a start or a stop for a standby whose coverage keeps growing.
	coverTime = 5 * time.Minute
	// transferTime bounds the transfer of leadership.
	transferTime = 10 * time.Second
	// leaveTime also includes the successor's claim, before which a warm standby starts its monitors.
	leaveTime = 25 * time.Second
	// stopTime is how long each step of a stop may exceed its bound before the process exits at once.
	stopTime = 10 * time.Second
)

// leave passes this node's work on before it stops. A leader first serves on until a successor covers
// its devices. ctx must outlive the request to stop.
func (d *Daemon) leave(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() {
		d.node.WaitAlone(ctx)
		cancel()
	})
	d.log.Info("shutting down: transferring leadership and clients first")
	successors := d.awaitSuccessors(ctx)

	d.wait("is stopping")
	d.stop.Reset(transferTime + stopTime)
	d.extendStop(leaveTime + stopTime)
	leaving, left := context.WithTimeout(ctx, leaveTime)
	defer left()
	if err := d.transferLeadership(leaving, successors); err != nil {
		d.log.Warn("shutting down without a planned switchover", "error", err)
		return
	}
	d.stop.Reset(leaveTime + stopTime)
	d.waitHandedOver(leaving)
}

// awaitSuccessors returns the best successors of a leader, once they cover its devices or make no more progress.
func (d *Daemon) awaitSuccessors(ctx context.Context) []string {
	if !d.node.Role().Leading() {
		return nil
	}
	d.stop.Reset(coverTime + stopTime)
	ctx, cancel := context.WithTimeout(ctx, coverTime)
	defer cancel()
	report := rate.Sometimes{Interval: succession.Patience}
	r := succession.AwaitStop(ctx, func(ctx context.Context) *survival.Layout {
		layout := d.layout(ctx)
		if _, uncovered := layout.Successors(); uncovered > 0 {
			report.Do(func() {
				d.log.Info("shutdown waits for a successor's standby", "uncovered_devices", uncovered)
				d.extendStop(leaveTime + stopTime)
			})
		}
		return layout
	}, d.c.Node.ID)
	if r.Uncovered > 0 {
		d.log.Warn("no standby covers all devices: the switchover can cause a gap", "uncovered_devices", r.Uncovered)
	}
	return r.Successors
}

// transferLeadership tries the given successors in turn, and then any voter. It does nothing on a follower.
func (d *Daemon) transferLeadership(ctx context.Context, successors []string) error {
	ctx, cancel := context.WithTimeout(ctx, transferTime)
	defer cancel()
	return d.node.LeaveTo(ctx, successors)
}

// extendStop asks systemd not to kill the process within the given time.
func (d *Daemon) extendStop(by time.Duration) {
	if d.host.Simulation != nil {
		return
	}
	if err := process.ExtendTimeout(by); err != nil {
		d.log.Warn("cannot extend systemd's timeout", "error", err)
	}
}

func (d *Daemon) waitHandedOver(ctx context.Context) {
	if s := d.plane.Load(); s != nil { // nil while it starts
		s.links.WaitHandedOver(ctx)
	}
}
