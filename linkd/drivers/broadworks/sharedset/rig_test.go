package sharedset

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsisubs"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsitest"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// rig is a claimed Set without a network: events go in, and facts come out.
type rig struct {
	*testing.T
	xsitest.Sink
	set       *Set
	conn      *xsp.Conn
	views     *xsiviews.Views
	state     *xsitest.State
	responses xsitest.Responses
	events    int
}

// offline is a Set on a server without subscriptions, which accepts every refresh.
type offline struct{ *Set }

func (offline) Inherited(string) ([]xsi.Subscription, error) { return nil, nil }

func (offline) Refresh(context.Context, string) (*xsi.Subscription, error) {
	return new(xsi.Subscription), nil
}

// newRig subscribes persons to their calls, and to some further packages.
func newRig(t *testing.T, further ...xsi.Package) *rig {
	return newRigOn(t, xsitest.NewState(), further...)
}

func newRigOn(t *testing.T, state *xsitest.State, further ...xsi.Package) *rig {
	conn, err := xsp.New(xsp.Options{
		Servers: []string{"http://xsp:80"}, MaxOutstanding: 8, RequestTimeout: time.Minute, Logger: hclog.NewNullLogger(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	r := &rig{T: t, conn: conn, state: state}
	users := xsiusers.New(state, xsitest.Domain, append([]xsi.Package{xsi.PackageAdvancedCall}, further...))
	subs := xsisubs.New(conn, users, state)
	r.views = xsiviews.New(xsiviews.Options{Users: users, State: state, Subscribed: subs.Reports, CountAnomaly: conn.CountAnomaly})
	intake := xsiintake.New(xsiintake.Options{
		Conn: conn, Users: users, Views: r.views, Subs: subs,
		Checksum: func(xsi.EventData) uint32 { return 0 }, QueryServices: func(string) {}, LoggedOff: func(string) {},
	})
	r.set = New(Options{Conn: conn, Users: users, State: state, Subs: subs, Intake: intake})
	subs.SetSource(offline{r.set})
	subs.Learn()
	conn.SetSink(&r.Sink)
	intake.Claim(state.StoredValues())
	r.set.Claim()
	return r
}

// successor is the next leader, after a crash that has let some of r's facts into the state.
func (r *rig) successor(facts []*fsmpb.Fact) *rig {
	state := xsitest.NewState()
	state.Apply(facts)
	next := newRigOn(r.T, state)
	next.events = r.events
	return next
}

// event returns an unnumbered event of a device's subscription.
func (r *rig) event(device string, data xsi.EventData) *xsi.SubscriptionEvent {
	r.events++
	return &xsi.SubscriptionEvent{EventID: fmt.Sprint("e", r.events), SubscriptionID: "s" + device, TargetID: device + "@pbx.example", Data: data}
}

func (r *rig) take(e *xsi.SubscriptionEvent) { r.set.Receive(&r.responses, e) }

func (r *rig) subscribe(device, id string) {
	r.set.o.Subs.Add(device, &xsi.Subscription{SubscriptionID: id})
}

// awaitSnapshot opens a request for a snapshot of 1000, and then lets no further request leave the queue.
func (r *rig) awaitSnapshot() {
	r.subscribe("1000", "s1000")
	r.conn.Go(r.conn.ServeQueue)
	r.set.o.Subs.Refresh("1000", func(bool) {})
	synctest.Wait()
	r.conn.SetGate(func(driver.Priority) time.Duration { return time.Hour })
}

func (r *rig) wantResponse(event string, want xsi.ResponseStatus) {
	r.Helper()
	if got := r.responses.Last(event); got != want {
		r.Errorf("event %s has the response %d, want %d", event, got, want)
	}
}

func (r *rig) want(got, want string) {
	r.Helper()
	if got != want {
		r.Errorf("got  %s\nwant %s", got, want)
	}
}
