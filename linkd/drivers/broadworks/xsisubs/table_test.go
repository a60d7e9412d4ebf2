package xsisubs

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsitest"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeSource has one subscription, to device 1000, and sends no request.
type fakeSource struct{ Source }

func (fakeSource) Inherited(string) ([]xsi.Subscription, error) {
	return []xsi.Subscription{{SubscriptionID: "s", TargetID: "1000@pbx.example", Event: xsi.PackageAdvancedCall}}, nil
}

func (fakeSource) Refresh(context.Context, string) (*xsi.Subscription, error) {
	return new(xsi.Subscription), nil
}
func (fakeSource) Continues(string, string) bool { return true }
func (fakeSource) AddPackages(string)            {}

func newTable(t *testing.T) *Table {
	conn, err := xsp.New(xsp.Options{
		Servers: []string{"http://xsp:80"}, MaxOutstanding: 8, RequestTimeout: time.Second, Logger: hclog.NewNullLogger(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	conn.Start()
	state := xsitest.NewState()
	table := New(conn, xsiusers.New(state, xsitest.Domain, []xsi.Package{xsi.PackageAdvancedCall}), state)
	table.SetSource(fakeSource{})
	return table
}

func TestWantedDevicesCountAsSubscribedUntilTheListIsKnown(t *testing.T) {
	table := newTable(t)
	reported := func() []string {
		return slices.DeleteFunc([]string{"1000", "1001", "+15550100", ""}, func(device string) bool { return !table.Reports(device) })
	}
	if got := reported(); !slices.Equal(got, []string{"1000", "1001"}) {
		t.Errorf("before the list, %q count as subscribed", got)
	}
	table.Learn()
	if got := reported(); !slices.Equal(got, []string{"1000"}) {
		t.Errorf("after the list, %q count as subscribed", got)
	}
}

// A snapshot must not clear a connection that another user has reported since it may have been taken.
func TestDelayedSnapshotSpansNewerFacts(t *testing.T) {
	for name, delay := range map[string]func(table *Table, refresh func()){
		"after its request timed out": func(_ *Table, refresh func()) {
			refresh()
			time.Sleep(2 * time.Second)
		},
		"after an earlier request's": func(table *Table, refresh func()) {
			refresh()
			refresh()
			table.conn.WithEventLock(func() { table.SnapshotMapped("1000") })
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			table := newTable(t)
			table.conn.SetSink(new(xsitest.Sink))
			table.Learn()
			table.Subscribe(t.Context(), "1000")
			delay(table, func() {
				table.Refresh("1000", func(bool) {})
				synctest.Wait()
			})
			table.conn.WithEventLock(func() {
				table.conn.Emit(new(fsmpb.Fact))
				for _, want := range []uint64{0, 1} {
					if got := table.SnapshotBegan("1000"); got != want {
						t.Errorf("%s: the snapshot begins after fact %d, want %d", name, got, want)
					}
					table.SnapshotMapped("1000")
				}
			})
		})
	}
}
