package xsisubs

import (
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Subscribe gives a device a subscription, and returns the fact of its monitor. That is nil if the server has not
// responded.
func (t *Table) Subscribe(ctx context.Context, device string) *fsmpb.Fact {
	if !t.AwaitLearnt(ctx) {
		return nil
	}
	if t.HasMonitor(device) {
		return monitored(device, true)
	}
	users := t.users.Targets(device)
	inherited, err := t.findInherited(device, users)
	switch {
	case len(users) == 0:
		return t.notMonitored(device)
	case err != nil:
		return nil
	case inherited != nil:
		t.Add(device, inherited)
		return monitored(device, t.source.Continues(device, inherited.SubscriptionID))
	}
	return t.subscribeNew(ctx, device, users)
}

// AwaitLearnt waits for the end of Learn. It returns false if ctx ends first.
func (t *Table) AwaitLearnt(ctx context.Context) bool {
	select {
	case <-t.learnt:
		return true
	case <-ctx.Done():
		return false
	}
}

// subscribeNew is Subscribe for a device without an inherited subscription.
func (t *Table) subscribeNew(ctx context.Context, device string, users []string) *fsmpb.Fact {
	t.conn.WithEventLock(func() { t.snapshotsOf(device).solicitedAt = time.Now() })
	made, err := t.subscribeAny(ctx, device, users)
	if !errors.Is(err, xsi.ErrNotFound) { // an unknown user has no events to lose
		t.NoteResult(Subject{device, t.users.Packages(device)[0]}, err)
	}
	switch {
	case err == nil:
		t.Add(device, made)
		return monitored(device, false)
	case xsp.Refused(err):
		t.conn.Log.Warn("subscription refused", "device", device, "error", err)
		return t.refusalFact(device, err)
	}
	t.conn.Log.Warn("cannot subscribe", "device", device, "error", err)
	return nil
}

// subscribeAny tries a device's possible users until the server does not refuse one.
func (t *Table) subscribeAny(ctx context.Context, device string, users []string) (made *xsi.Subscription, err error) {
	for _, user := range users {
		made, err = t.source.Subscribe(ctx, device, user)
		if err == nil {
			t.users.Accept(device, user)
		}
		if !xsp.Refused(err) {
			break
		}
	}
	return made, err
}

// monitored returns the fact of a monitor. continues is true if it has all events since the last committed one.
func monitored(device string, continues bool) *fsmpb.Fact {
	return driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Up: true, Existing: true, Incomplete: !continues})
}

func (t *Table) notMonitored(device string) *fsmpb.Fact {
	t.Changed.Add(device)
	return driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Category: "operation", Value: "invalidMonitorObject"})
}

// refusalFact does not report a user as unknown who may only have met the server's limit, because the state lists
// no gap for an unknown device.
func (t *Table) refusalFact(device string, refusal error) *fsmpb.Fact {
	fact := t.notMonitored(device)
	hadEvents := t.state.LastEvent(device).Subscription != ""
	if hadEvents && !errors.Is(refusal, xsi.ErrNotFound) {
		fact.GetMonitor().Value = "requestIncompatibleWithObject"
	}
	return fact
}

// Unsubscribe ends the subscriptions to a device, if it has any.
func (t *Table) Unsubscribe(ctx context.Context, device string) {
	if id, ok := t.ID(device); ok {
		t.remove(device) // first, or a refresh that fails meanwhile would report a gap
		t.Delete(ctx, device, id)
	}
	t.source.DropPackages(ctx, device) // they can outlive that subscription
}

// Delete deletes one of the server's subscriptions to a device, and logs a failure.
func (t *Table) Delete(ctx context.Context, device, id string) {
	if err := t.source.Unsubscribe(ctx, id); err != nil && ctx.Err() == nil {
		t.conn.Log.Info("cannot delete a subscription: the next audit retries", "device", device, "error", err)
	}
}
