package ownset

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

const dn = "1000"

var target = Target{User: "1000@pbx.example", Packages: []xsi.Package{xsi.PackageAdvancedCall}}

// rig is a Set that covers one device, with its server and its cluster.
type rig struct {
	*testing.T
	set *Set
	// congested is true while no snapshot follows a refresh.
	congested atomic.Bool
	// failure is the result of the next refresh; nil: it succeeds.
	failure atomic.Pointer[error]

	mu             sync.Mutex
	events, number int
	// leaderless is true while no round is served.
	leaderless bool
}

func withCover(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t}
		r.set = New(Options{Server: r, Cluster: r, SnapshotWait: 5 * time.Second, Logger: hclog.NewNullLogger()})
		r.set.Resume(nil)
		go r.set.Run(t.Context())
		time.Sleep(2 * time.Second)
		r.wantCover(true)
		r.serveRounds(false)
		test(r)
	})
}

func (r *rig) serveRounds(on bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leaderless = !on
}

func (r *rig) Subscribe(ctx context.Context, _ string, _ xsi.Package) (*xsi.Subscription, error) {
	return r.Refresh(ctx, driver.PriorityMonitor, "s")
}

func (r *rig) Refresh(_ context.Context, _ driver.Priority, id string) (*xsi.Subscription, error) {
	if err := r.failure.Swap(nil); err != nil {
		return nil, *err
	}
	if !r.congested.Load() {
		r.receive(&xsi.CallSnapshot{Type: xsi.CallSubscription})
	}
	return &xsi.Subscription{SubscriptionID: id}, nil
}

func (*rig) List(context.Context) ([]xsi.Subscription, error) {
	return []xsi.Subscription{{SubscriptionID: "s", TargetID: target.User, Event: target.Packages[0]}}, nil
}

func (*rig) LacksService(context.Context, string, xsi.Package) (bool, error) { return false, nil }

func (*rig) Unsubscribe(context.Context, string) error { return nil }
func (*rig) Refused(err error) bool                    { return errors.Is(err, errGone) }
func (*rig) Watch(func(*fsmpb.Fact)) func()            { return func() {} }
func (*rig) MayMirror() bool                           { return true }

func (*rig) StoredValues() map[string]string {
	note := target.Fact(dn).Notes[0]
	return map[string]string{note.Key: string(note.Value)}
}

func (r *rig) RequestRound(_ context.Context, number uint64, devices []string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.leaderless {
		return false
	}
	for _, device := range append(devices, "") {
		r.set.applied(BarrierFact(number, device))
	}
	return true
}

// next returns the subscription's next event, which has not arrived yet.
func (r *rig) next(data xsi.EventData) *xsi.SubscriptionEvent {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events++
	r.number++
	return &xsi.SubscriptionEvent{EventID: fmt.Sprint("own", r.events), SubscriptionID: "s", SequenceNumber: r.number, Data: data}
}

func (r *rig) receive(events ...xsi.EventData) {
	for _, data := range events {
		r.set.Receive(r.next(data))
	}
}

func (r *rig) commit(events ...xsi.EventData) {
	for _, data := range events {
		r.set.applied(&fsmpb.Fact{Target: dn, Event: "leader", TextSum: Sum(data), Last: true})
	}
}

func (r *rig) claim() *Feed {
	feed, _ := r.set.Claim(func(string, Target) bool { return true })
	return feed
}

func (r *rig) wantCover(want bool) {
	r.Helper()
	if got := r.set.Cover(strings.FieldsSeq(dn)).Gaps == 0; got != want {
		r.Fatalf("cover is %t, want %t", got, want)
	}
}

// wantItems checks a feed's new items, one word each.
func (r *rig) wantItems(f *Feed, want string) {
	r.Helper()
	var words []string
	for _, item := range f.Take() {
		word := map[Kind]string{Start: "start", Gap: "gap", SequenceReset: "newcount", End: "end", Barrier: "fence", Early: "early"}[item.Kind]
		if item.Kind == Event {
			word = strings.TrimSuffix(strings.TrimPrefix(string(item.Event.Data.EventType()), "Call"), "Event")
		}
		words = append(words, word)
	}
	if got := strings.Join(words, " "); got != want {
		r.Errorf("the feed has %q, want %q", got, want)
	}
}

func (r *rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}
