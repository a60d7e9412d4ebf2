package xsisubs

import (
	"errors"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// Maintain renews the subscriptions, and audits them periodically unless the period is 0. It must follow Learn.
func (t *Table) Maintain(auditEvery time.Duration) {
	t.conn.Go(func() {
		t.renewals.Run(t.conn.Context(), func(device string) { t.Refresh(device, func(bool) {}) })
	})
	if auditEvery == 0 {
		return
	}
	t.conn.Go(func() {
		for range t.conn.Every(auditEvery) {
			t.Audit()
			t.source.RetryRefused()
		}
	})
}

// Audit compares the subscriptions with the server's list.
func (t *Table) Audit() {
	if t.isUnlistable() {
		return
	}
	before := t.All()
	all, err := t.source.Audit()
	if err != nil {
		if t.conn.Err() == nil {
			t.conn.Log.Warn("cannot list the subscriptions", "error", err)
		}
		return
	}
	listed := t.sift(all)
	t.endMissing(before, listed)
	t.deleteUnused(listed)
}

// endMissing ends the subscriptions that a list lacks, although they existed before it and still do.
func (t *Table) endMissing(before map[string]string, listed map[string]xsi.Subscription) {
	for device, id := range before {
		if listed[device].SubscriptionID != id && t.Is(device, id) {
			t.conn.Log.Warn("subscription missing on the switch: subscribing again", "device", device)
			t.conn.WithEventLock(func() { t.Ended(device) })
		}
	}
}

// deleteUnused deletes the listed subscriptions that no device has or may still adopt.
func (t *Table) deleteUnused(listed map[string]xsi.Subscription) {
	for device, x := range listed {
		mayBeAdopted := !t.HasMonitor(device) && t.state.Wanted(device)
		if mayBeAdopted || t.Is(device, x.SubscriptionID) {
			continue
		}
		err := t.source.Unsubscribe(t.conn.Context(), x.SubscriptionID)
		if err != nil && !errors.Is(err, xsi.ErrSubscriptionGone) {
			t.conn.Log.Warn("cannot delete an unused subscription", "device", device, "error", err)
			continue
		}
		t.Disinherit(device)
		t.conn.Log.Info("deleted an unused subscription", "device", device)
	}
}
