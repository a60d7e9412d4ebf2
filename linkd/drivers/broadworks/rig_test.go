package broadworks

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/sharedset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsitest"
	"github.com/holdline/holdline/transport/xsi"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	call = xsitest.Call
	told = xsitest.CallEvent
)

// rig is a connection without a network: events go in, and facts come out.
type rig struct {
	*testing.T
	xsitest.Sink
	c     *Conn
	state *xsitest.State
	// shared and own are the two ways into the connection.
	shared *sharedset.Set
	own    *hotstandby.Items
	events int
}

// offline is the shared set of a server without subscriptions.
type offline struct{ *sharedset.Set }

func (offline) Inherited(string) ([]xsi.Subscription, error) { return nil, nil }

func (offline) Exclusive() <-chan struct{} {
	always := make(chan struct{})
	close(always)
	return always
}

// newRig returns a claimed connection. Persons are subscribed to their calls, and to some further packages.
func newRig(t *testing.T, further ...xsi.Package) *rig { return newDialingRig(t, nil, further...) }

// newDialingRig is newRig with a server for its requests.
func newDialingRig(t *testing.T, dial func(context.Context, string) (net.Conn, error), further ...xsi.Package) *rig {
	state := xsitest.NewState()
	c, err := onSharedSet(Options{
		Link: "l", Servers: []string{"http://xsp:80"}, MaxOutstanding: 8, RequestTimeout: time.Second,
		Domain: xsitest.Domain, Packages: append([]xsi.Package{xsi.PackageAdvancedCall}, further...),
		State:  state,
		Dial:   dial,
		Logger: hclog.NewNullLogger(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	r := &rig{T: t, c: c, state: state, shared: c.source.(*sharedset.Set), own: hotstandby.NewItems(c.link.standbyOptions(), c.intake)}
	c.setSource(offline{r.shared})
	c.link.subs.Learn()
	r.claim()
	return r
}

// claim is Lead without its requests.
func (r *rig) claim() {
	r.c.WithEventLock(func() {
		r.c.Sink = &r.Sink
		r.c.intake.Claim(r.state.StoredValues())
		r.shared.Claim()
		r.own.Claim()
	})
}

// watch subscribes to devices, as far as the link knows.
func (r *rig) watch(devices ...string) {
	for _, device := range devices {
		r.c.link.subs.Put("s"+device, device)
	}
}

// watchIdle is watch for devices whose first snapshots were empty.
func (r *rig) watchIdle(devices ...string) {
	r.watch(devices...)
	for _, device := range devices {
		r.c.link.views.Map(device, &xsi.CallSnapshot{Type: xsi.CallSubscription})
	}
}

// event returns an unnumbered event of a device's subscription.
func (r *rig) event(device string, data xsi.EventData) *xsi.SubscriptionEvent {
	r.events++
	return &xsi.SubscriptionEvent{EventID: fmt.Sprint("e", r.events), SubscriptionID: "s" + device, TargetID: device + "@pbx.example", Data: data}
}

// take delivers an event of the shared set.
func (r *rig) take(e *xsi.SubscriptionEvent) { r.shared.Receive(new(xsitest.Responses), e) }

// feed delivers items of the node's own subscriptions.
func (r *rig) feed(items ...ownset.Item) {
	r.own.Read(func() []ownset.Item {
		taken := items
		items = nil
		return taken
	})
}

// say delivers an event, and describes the facts since the last Take.
func (r *rig) say(device string, data xsi.EventData) string {
	r.take(r.event(device, data))
	return r.Take()
}

func (r *rig) want(got, want string) {
	r.Helper()
	if got != want {
		r.Errorf("got  %s\nwant %s", got, want)
	}
}
