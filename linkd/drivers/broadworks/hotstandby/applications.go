package hotstandby

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
	"golang.org/x/sync/errgroup"
)

// A subscription outlives its node by up to a day, and counts against the server's limit. So the active link
// notes which applications may have subscriptions, and deletes those of any that is no longer in use: that of
// a removed node, every node's after hot_standby is turned off, and the shared one after it is turned on.

const (
	// applicationsKey is the note with those applications' IDs, as a JSON array.
	applicationsKey = "applications"
	// purgeRetry follows a deletion that has failed.
	purgeRetry = 10 * time.Second
)

// nodeApplications lists the applications of the nodes' own subscriptions, while there are any.
func (p *path) nodeApplications() (ids []string) {
	if !p.role.hasStandbys() && !p.host.Wanted() {
		return nil
	}
	for _, node := range p.host.Nodes() {
		ids = append(ids, NamesOf(p.o.Shared, node).ApplicationID)
	}
	return ids
}

// purgeApplications runs until the connection ends.
func (p *path) purgeApplications() {
	var noted []string
	_ = json.Unmarshal([]byte(p.o.State.StoredValue(applicationsKey)), &noted) // without the note there are none
	known := append(slices.Clone(noted), p.o.Shared.ApplicationID)             // purgeIfUnused drops it again if it is this connection's
	for range p.conn.Every(settingPoll) {
		known = append(known, p.nodeApplications()...)
		slices.Sort(known)
		known = slices.DeleteFunc(slices.Compact(known), p.purgeIfUnused)
		if !slices.Equal(known, noted) {
			noted = slices.Clone(known)
			p.noteApplications(noted)
		}
	}
}

func (p *path) noteApplications(ids []string) {
	note := &fsmpb.Note{Key: applicationsKey}
	if len(ids) > 0 {
		note.Value, _ = json.Marshal(ids) // it has only strings
	}
	p.conn.WithEventLock(func() { p.conn.Emit(&fsmpb.Fact{Notes: []*fsmpb.Note{note}}) })
}

// purgeIfUnused reports whether an application need not be noted any more. A link that cannot commit may have an
// outdated list of nodes, and deletes nothing.
func (p *path) purgeIfUnused(application string) (done bool) {
	unused := func() bool { return !slices.Contains(p.nodeApplications(), application) }
	switch {
	case !unused():
		return false
	case application == p.conn.Options().ApplicationID:
		return true
	case p.conn.Commits() && p.purge(p.conn, application, unused):
		return true
	}
	p.conn.Sleep(purgeRetry)
	return false
}

// purge deletes an application's subscriptions to this switch while it stays unused, and reports whether none is left.
// Its requests go over conn.
func (p *path) purge(conn *xsp.Conn, application string, unused func() bool) bool {
	all, err := p.ofThisSwitch(conn.Context(), conn, application)
	if err != nil {
		conn.Log.Warn("cannot list the subscriptions", "application", application, "error", err)
		return false
	}
	var deletions errgroup.Group
	deletions.SetLimit(max(1, conn.Options().MaxOutstanding/2))
	for _, x := range all {
		if !unused() {
			break
		}
		deletions.Go(func() error {
			err := conn.Await(conn.Context(), driver.PriorityIdle, func(ctx context.Context) error { return conn.Client.Unsubscribe(ctx, x.SubscriptionID) })
			if xsp.Refused(err) { // its own node has deleted it
				return nil
			}
			return err
		})
	}
	if err := deletions.Wait(); err != nil {
		conn.Log.Warn("cannot delete an unused subscription", "application", application, "error", err)
		return false
	}
	if len(all) > 0 {
		conn.Log.Info("deleted an unused application's subscriptions", "application", application, "count", len(all))
	}
	return unused()
}

// ofThisSwitch lists an application's subscriptions in the channel sets of this cluster and switch.
func (p *path) ofThisSwitch(ctx context.Context, conn *xsp.Conn, application string) ([]xsi.Subscription, error) {
	all, err := conn.SubscriptionsOf(ctx, application, p.o.Users.PersonPackages())
	return slices.DeleteFunc(all, func(x xsi.Subscription) bool { return !p.isOfThisSwitch(x) }), err
}

func (p *path) isOfThisSwitch(x xsi.Subscription) bool {
	return strings.HasPrefix(x.ChannelSetID+":", p.o.Shared.SetID+":")
}
