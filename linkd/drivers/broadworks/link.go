package broadworks

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsisubs"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

// link has the parts of a connection that its requests and audits use.
type link struct {
	o     Options
	state driver.State
	conn  *xsp.Conn
	users *xsiusers.Directory
	subs  *xsisubs.Table
	// subscribing has a lock for each device, which separates the start of its monitor from a change of its user.
	subscribing work.KeyLocks
	// views needs the connection's event lock.
	views *xsiviews.Views
}

// newLink returns the parts of a connection that has sent nothing yet.
func newLink(o Options, names xsp.Names) (*link, error) {
	conn, err := xsp.New(o.ofXSP(names))
	if err != nil {
		return nil, err
	}
	l := &link{o: o, state: o.State, conn: conn}
	l.users = xsiusers.New(l.state, o.Domain, o.Packages)
	l.subs = xsisubs.New(conn, l.users, l.state)
	l.views = xsiviews.New(xsiviews.Options{
		Users: l.users, State: l.state, Subscribed: l.subs.Reports, GenesysConnector: o.GenesysConnector, Keep: o.Keep, CountAnomaly: conn.CountAnomaly,
	})
	return l, nil
}

// userAt returns the target of Xsi-Actions for a device's calls and services.
func (l *link) userAt(device string) xsi.User { return l.conn.Client.User(l.users.UserID(device)) }

// liveCall returns the state's call with a tracking ID. It has no parties if there is none.
func (l *link) liveCall(tracking string) driver.Call {
	call, _ := l.state.CallByID(tracking)
	return call
}

// emit proposes facts. The caller must hold the event lock.
func (l *link) emit(facts ...*fsmpb.Fact) {
	for _, f := range facts {
		l.conn.Emit(f)
	}
}
