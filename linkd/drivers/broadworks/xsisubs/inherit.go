package xsisubs

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// Learn lists the subscriptions that the source can continue, and deletes those with wrong settings. It returns
// false if the connection has ended.
func (t *Table) Learn() bool {
	for {
		listed, err := t.source.Inherited("")
		if err == nil || xsp.TooLong(err) {
			t.inherit(listed, err)
			return true
		}
		t.conn.NoteResponse(err)
		wait, again := xsi.RetryAfter(err)
		if !again {
			t.conn.End(err)
			return false
		}
		t.conn.Log.Warn("cannot list the subscriptions", "error", err)
		if !t.conn.Sleep(wait) {
			return false
		}
	}
}

// inherit takes the server's list, or the error of one that is too long.
func (t *Table) inherit(listed []xsi.Subscription, tooLong error) {
	if tooLong != nil {
		t.conn.Log.Info("subscription list too long: querying each device", "error", tooLong)
	}
	byDevice := t.sift(listed)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inherited, t.unlistable = byDevice, tooLong != nil
	close(t.learnt)
}

// Learnt is closed once Learn has succeeded.
func (t *Table) Learnt() <-chan struct{} { return t.learnt }

func (t *Table) isUnlistable() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.unlistable
}

// sift returns the usable subscriptions of a list, by device. It deletes the application's others, so that they
// are made again with the right settings.
func (t *Table) sift(listed []xsi.Subscription) map[string]xsi.Subscription {
	usable := make(map[string]xsi.Subscription)
	for _, x := range listed {
		if !t.IsOurs(x) {
			continue
		}
		device := t.users.Device(x.TargetID)
		if x.ChannelSetID == t.conn.Options().SetID && t.bringsCalls(device, x) {
			usable[device] = x
			t.users.Accept(device, x.TargetID)
			continue
		}
		if err := t.source.Unsubscribe(t.conn.Context(), x.SubscriptionID); err != nil {
			t.conn.Log.Warn("cannot delete a subscription that has the wrong settings", "device", device, "error", err)
		}
	}
	return usable
}

// IsOurs reports whether a listed subscription is one of this application to a user.
func (t *Table) IsOurs(x xsi.Subscription) bool {
	return x.ApplicationID == t.conn.Options().ApplicationID && cmp.Or(x.TargetIDType, xsi.TargetUser) == xsi.TargetUser
}

func (t *Table) bringsCalls(device string, x xsi.Subscription) bool {
	packages := t.users.Packages(device)
	hasPackages := x.Event == packages[0] || x.Event == "" && slices.Equal(x.Packages, packages)
	return hasPackages && t.users.IsTarget(device, x.TargetID)
}

// Disinherit removes a device's inherited subscription, and returns it if there was one.
func (t *Table) Disinherit(device string) (x xsi.Subscription, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	x, ok = t.inherited[device]
	delete(t.inherited, device)
	return x, ok
}

// findInherited returns an earlier leader's subscription to one of a device's possible users, or nil.
func (t *Table) findInherited(device string, users []string) (*xsi.Subscription, error) {
	x, found := t.Disinherit(device)
	for _, user := range users {
		if found || !t.isUnlistable() {
			break
		}
		listed, err := t.source.Inherited(user)
		if err != nil && !xsp.Refused(err) { // a refusal means that there is no such user
			return nil, err
		}
		x, found = t.sift(listed)[device]
	}
	if !found || t.users.Device(x.TargetID) != device || !t.bringsCalls(device, x) { // its user_id may have changed since
		return nil, nil
	}
	return &x, nil
}
