package probe

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// This file takes from the switch what a cluster would, within the budget of a trial.

// Budget returns the associations of a CSTA switch's trial, or 0 without one.
func Budget(sw *config.Switch) int { return min(sw.TrialAssociations, sw.TrialMonitors) }

// Needs describes what a cluster takes of a CSTA switch outside a trial.
func Needs(sw *config.Switch, nodes int) string {
	if sw.Island != "" { // only the leader connects, through that node
		nodes = 1
	}
	associations := nodes + min(sw.Spares, len(sw.Links)-1)
	switch sw.Standby {
	case "cold":
		return Licences(1, 1)
	case "warm":
		return Licences(associations, 1)
	}
	return Licences(associations, associations)
}

// Licences describes numbers of associations and monitors.
func Licences(associations, monitors int) string {
	return count(associations, "association") + " and " + count(monitors, "monitor") + " per DN"
}

func count[N int | uint64](n N, noun string) string {
	return fmt.Sprint(n, " ", noun, either(n == 1, "", "s"))
}

// use holds what a cluster with this configuration would, exercises it and releases it. Then it tries
// the remaining links one at a time.
func (r *Report) use(ctx context.Context, others []config.Link) {
	others = r.openStandbys(ctx, others)
	standbys := slices.Clone(r.attempts[1:])
	r.testOlderMonitor(ctx, standbys)
	active := r.attempts[0]
	r.monitorAll(ctx, active)
	if r.triesHot() {
		r.monitorAll(ctx, standbys...)
	}
	some := active.watched()
	active.each(ctx, some[:min(len(some), maxSnapshots)], func(device string, done func(bool)) {
		active.conn.Snapshot(device, driver.SnapshotOptions{Agents: true}, done)
	})
	r.listen(ctx, standbys...)
	if !slices.ContainsFunc(standbys, func(a *association) bool { return a.comparison != nil }) {
		release(ctx, r.attempts...)
		r.tryEach(ctx, others, func(*association) {})
		return
	}
	release(ctx, standbys...)
	for _, spare := range standbys[r.standbys:] {
		if !r.complete(spare) && !errors.Is(spare.err, driver.ErrDenied) && !isDialError(spare.err) { // there may be room now
			others = append(others, spare.link)
		}
	}
	r.tryEach(ctx, others, func(a *association) {
		r.testOlderMonitor(ctx, []*association{a})
		if a.isUsable() && r.triesHot() {
			r.monitorAll(ctx, a)
			r.listen(ctx, a)
		}
	})
	release(ctx, active)
}

// openStandbys opens the associations of followers and spares, and returns the links that are still to be tried.
func (r *Report) openStandbys(ctx context.Context, others []config.Link) []config.Link {
	sw := r.o.Switch
	for r.mayOpenAnother() {
		link := r.attempts[0].link
		switch {
		case r.standbys < r.o.Nodes-1:
			r.standbys++
		case r.spares < sw.Spares && len(others) > 0:
			r.spares++
			link, others = others[0], others[1:]
		default:
			return others
		}
		a := r.open(ctx, link)
		r.attempts = append(r.attempts, a)
		if errors.Is(a.err, driver.ErrDenied) {
			return nil
		}
	}
	return others
}

func (r *Report) mayOpenAnother() bool {
	return r.o.Switch.Standby != "cold" && (!r.o.Switch.Trial || len(r.attempts) < Budget(r.o.Switch))
}

func (r *Report) triesHot() bool { return r.o.Switch.Standby == "hot" && r.older.fate != ended }

func (r *Report) monitorAll(ctx context.Context, all ...*association) {
	for _, a := range all {
		if a.isUsable() {
			a.wanted = len(r.devices)
			a.monitor(ctx, r.devices...)
		}
	}
}

func (r *Report) tryEach(ctx context.Context, links []config.Link, exercise func(*association)) {
	for _, link := range links {
		a := r.open(ctx, link)
		r.attempts = append(r.attempts, a)
		exercise(a)
		release(ctx, a)
		if errors.Is(a.err, driver.ErrDenied) {
			return
		}
	}
}
