package xsilink

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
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
func (c *Conn) nodeApplications() (ids []string) {
	if !c.hasStandbys() && !c.o.state().Host().Wanted() {
		return nil
	}
	for _, node := range c.o.state().Host().Nodes() {
		ids = append(ids, c.shared.ofNode(node).ApplicationID)
	}
	return ids
}

// purgeApplications runs until the connection ends.
func (c *Conn) purgeApplications() {
	var noted []string
	_ = json.Unmarshal([]byte(c.o.state().Note(applicationsKey)), &noted) // without the note there are none
	known := slices.Clone(noted)
	if c.readsOwnSet {
		known = append(known, c.shared.ApplicationID)
	}
	for range c.Every(settingPoll) {
		known = append(known, c.nodeApplications()...)
		slices.Sort(known)
		known = slices.DeleteFunc(slices.Compact(known), c.purgeIfUnused)
		if !slices.Equal(known, noted) {
			noted = slices.Clone(known)
			c.noteApplications(noted)
		}
	}
}

func (c *Conn) noteApplications(ids []string) {
	note := &fsmpb.Note{Key: applicationsKey}
	if len(ids) > 0 {
		note.Value = []byte(encode(ids))
	}
	c.InTurn(func() { c.Tell(&fsmpb.Fact{Notes: []*fsmpb.Note{note}}) })
}

// purgeIfUnused reports whether an application need not be noted any more. A link that cannot commit may have an
// outdated list of nodes, and deletes nothing.
func (c *Conn) purgeIfUnused(application string) (done bool) {
	unused := func() bool { return !slices.Contains(c.nodeApplications(), application) }
	switch {
	case !unused():
		return false
	case application == c.o.ApplicationID:
		return true
	case c.channels.commits() && c.purge(application, unused):
		return true
	}
	c.Pause(purgeRetry)
	return false
}

// purge deletes an application's subscriptions to this switch while it stays unused, and reports whether none is left.
func (c *Conn) purge(application string, unused func() bool) bool {
	all, err := c.ofThisSwitch(c.Context(), application)
	if err != nil {
		c.log.Warn("cannot list the subscriptions", "application", application, "error", err)
		return false
	}
	var deletions errgroup.Group
	deletions.SetLimit(max(1, c.o.MaxOutstanding/2))
	for _, x := range all {
		if !unused() {
			break
		}
		deletions.Go(func() error {
			err := c.await(c.Context(), driver.Idle, func(ctx context.Context) error { return c.client.Unsubscribe(ctx, x.SubscriptionID) })
			if refused(err) { // its own node has deleted it
				return nil
			}
			return err
		})
	}
	if err := deletions.Wait(); err != nil {
		c.log.Warn("cannot delete an unused subscription", "application", application, "error", err)
		return false
	}
	if len(all) > 0 {
		c.log.Info("deleted an unused application's subscriptions", "application", application, "count", len(all))
	}
	return unused()
}

// ofThisSwitch lists an application's subscriptions in the channel sets of this cluster and switch.
func (c *Conn) ofThisSwitch(ctx context.Context, application string) ([]xsi.Subscription, error) {
	all, err := c.subscriptionsOf(ctx, application)
	return slices.DeleteFunc(all, func(x xsi.Subscription) bool { return !c.isOfThisSwitch(x) }), err
}

func (c *Conn) isOfThisSwitch(x xsi.Subscription) bool {
	return strings.HasPrefix(x.ChannelSetID+":", c.shared.SetID+":")
}
