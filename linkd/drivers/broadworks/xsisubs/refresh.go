package xsisubs

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

var errReplaced = errors.New("the device's subscription has been replaced")

// Refresh requests a device's snapshot when it is its turn. done is called with the event lock held, after the
// snapshot's fact or a failure.
func (t *Table) Refresh(device string, done func(arrived bool)) {
	t.refresh(device, done, func(s *snapshots) { s.solicitedAt = time.Now() })
}

// RefreshForAudit is a Refresh that explains only the snapshot that it waits for. Audits recur so often that they
// would otherwise hide every unsolicited snapshot of a busy user.
func (t *Table) RefreshForAudit(device string, done func(arrived bool)) {
	t.refresh(device, done, func(*snapshots) {})
}

// refresh calls opened with the event lock held, just before it sends the request.
func (t *Table) refresh(device string, done func(arrived bool), opened func(*snapshots)) {
	t.conn.AfterBackOff(driver.PrioritySnapshot, xsp.ForRefreshing, func(ctx context.Context) {
		id, ok := t.ID(device)
		if !ok {
			t.conn.WithEventLock(func() { done(false) })
			return
		}
		r := &request{done: done}
		t.conn.WithEventLock(func() {
			s := t.snapshotsOf(device)
			r.began = t.conn.LastOrdinal()
			s.open = append(s.open, r)
			opened(s)
		})
		err := t.renew(ctx, device, id)
		t.conn.WithEventLock(func() { t.awaitSnapshot(device, r, err) })
	}, func(error) { done(false) })
}

// awaitSnapshot takes the result of a request's refresh, and limits the wait for its snapshot. The caller must hold
// the event lock.
func (t *Table) awaitSnapshot(device string, r *request, result error) {
	s, limit := t.snapshotsOf(device), t.conn.Options().RequestTimeout
	switch {
	case result != nil:
		s.giveUp(r)
	case slices.Contains(s.open, r):
		r.limit = t.conn.After(limit, func() {
			t.conn.Log.Warn("no snapshot followed a refresh in time", "device", device, "limit", limit)
			t.conn.WithEventLock(func() { s.giveUp(r) })
		})
	}
}

// renew sends the refresh of a device's subscription.
func (t *Table) renew(ctx context.Context, device, id string) error {
	granted, err := t.source.Refresh(ctx, id)
	switch {
	case !t.Is(device, id):
		return errors.Join(err, errReplaced)
	case err == nil:
		t.renewals.Granted(device, granted)
	case xsp.Refused(err):
		t.conn.Log.Warn("subscription refresh refused: subscribing again", "device", device, "error", err)
		t.conn.WithEventLock(func() { t.Ended(device) })
	case ctx.Err() == nil:
		t.conn.Log.Warn("cannot refresh a subscription", "device", device, "error", err)
	}
	return err
}
