package xsisubs

import (
	"context"
	"sync"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

// Source is where a Table's subscriptions are: in the cluster's shared channel set, or in the node's own.
type Source interface {
	// Subscribe subscribes to a device under one user ID. A snapshot follows.
	Subscribe(ctx context.Context, device, user string) (*xsi.Subscription, error)
	// Refresh renews a subscription. A snapshot follows.
	Refresh(ctx context.Context, id string) (*xsi.Subscription, error)
	Unsubscribe(ctx context.Context, id string) error

	// Inherited lists the subscriptions that a new leader can adopt: those to a user, or to all if it is empty.
	Inherited(user string) ([]xsi.Subscription, error)
	// Continues reports whether an inherited subscription has the events that follow the device's last committed one.
	Continues(device, id string) bool
	// Audit lists all subscriptions, and repairs any that the Table does not know of.
	Audit() ([]xsi.Subscription, error)

	// The other methods concern the packages that a device's subscription lacks.

	// AddPackages subscribes to them in the background, once the Table has the device's subscription.
	AddPackages(device string)
	// RefreshPackage has the server repeat the first event of one, if Refresh does not.
	RefreshPackage(device string, p xsi.Package)
	// DropPackages ends their subscriptions, after Unsubscribe.
	DropPackages(ctx context.Context, device string)
	// NeedsPackages reports whether a refusal of one of them still matters.
	NeedsPackages(device string) bool
	// RetryRefused subscribes again to those that the server has refused, until it has RetriesPerAudit new refusals.
	RetryRefused()
}

// Table has the subscription that brings each device's calls. It is safe for concurrent use, except for the methods
// that must be called with the event lock held.
type Table struct {
	*driver.Monitors
	// Changed collects the devices whose user or packages have changed.
	Changed *ChangedDevices

	conn     *xsp.Conn
	users    *xsiusers.Directory
	state    driver.State
	source   Source
	renewals *Renewals // by device
	refusals refusals
	// snapshots needs the connection's event lock.
	snapshots map[string]*snapshots // by device
	secondIDs sync.Map              // of secondID, by device

	// learnt is closed once this node leads and has listed the server's subscriptions.
	learnt chan struct{}

	mu sync.Mutex
	// inherited has the listed subscriptions that no device has adopted yet, by device.
	inherited map[string]xsi.Subscription
	// unlistable is true if the server's list is too long, so that each device needs its own query.
	unlistable bool
	// combined has the devices whose subscription has a list of packages.
	combined map[string]bool
}

// New returns an empty Table, which needs SetSource.
func New(conn *xsp.Conn, users *xsiusers.Directory, state driver.State) *Table {
	return &Table{
		Monitors:  driver.NewMonitors(),
		Changed:   newChangedDevices(),
		conn:      conn,
		users:     users,
		state:     state,
		renewals:  NewRenewals(),
		refusals:  refusals{last: make(map[Subject]refusal)},
		snapshots: make(map[string]*snapshots),
		learnt:    make(chan struct{}),
		combined:  make(map[string]bool),
	}
}

// SetSource must precede any request.
func (t *Table) SetSource(s Source) { t.source = s }

// Is reports whether a device has a certain subscription.
func (t *Table) Is(device, id string) bool {
	present, ok := t.ID(device)
	return ok && present == id
}

// IsCombined reports whether a device's subscription has a list of packages.
func (t *Table) IsCombined(device string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.combined[device]
}

// Reports reports whether the server sends a device's own events. While the server's subscriptions are unknown,
// every wanted device counts as subscribed by the previous leader.
func (t *Table) Reports(device string) bool {
	t.mu.Lock()
	_, isInherited := t.inherited[device]
	allKnown := work.IsClosed(t.learnt) && !t.unlistable
	t.mu.Unlock()
	if isInherited || t.HasMonitor(device) {
		return true
	}
	return !allKnown && device != "" && t.state.Wanted(device)
}

// Add stores a device's subscription, and has the Source subscribe to the packages that it lacks.
func (t *Table) Add(device string, x *xsi.Subscription) {
	t.mu.Lock()
	t.Put(x.SubscriptionID, device)
	t.combined[device] = len(x.Packages) > 1
	t.mu.Unlock()
	t.Changed.Add(device)
	t.renewals.Granted(device, x)
	t.source.AddPackages(device)
}

func (t *Table) remove(device string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	id, _ := t.ID(device)
	t.Remove(id)
	t.Changed.Add(device)
	delete(t.combined, device)
	t.renewals.Forget(device)
}

// Ended takes a device whose subscription the server no longer has. Its fact has the device subscribed again. It
// must be called with the event lock held.
func (t *Table) Ended(device string) {
	t.remove(device)
	t.conn.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Ended: true}))
}
