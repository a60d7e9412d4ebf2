package clients

import (
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// features is a state whose feed has records of two devices of a switch.
type features struct {
	t       *testing.T
	machine *fsm.Machine
	index   uint64
	epoch   uint64
	ordinal uint64
}

func newFeatures(t *testing.T, feed uint32) *features {
	f := &features{t: t, machine: fsm.New()}
	f.apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel, Settings: &fsmpb.Settings{FeedRecords: feed}}}})
	f.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta"}}}})
	f.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "a", Switch: "pbx", Address: "a:1"}}}})
	f.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "1000"}, {Id: "1001"}}}}})
	f.epoch = f.apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n1", Term: 1}}})
	return f
}

func (f *features) apply(c *fsmpb.Command) uint64 {
	f.t.Helper()
	f.index++
	data, err := proto.Marshal(&fsmpb.Entry{TimeMs: int64(f.index), Level: 1, Commands: []*fsmpb.Command{c}})
	if err != nil {
		f.t.Fatal(err)
	}
	r, err := f.machine.Apply(f.index, 1, data)
	if err != nil || r[0].Err != nil {
		f.t.Fatal(err, r[0].Err)
	}
	return r[0].ID
}

// happen has each device change n times.
func (f *features) happen(n int) {
	f.t.Helper()
	for i := range 2 * n {
		f.ordinal++
		f.apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: &fsmpb.Fact{Link: "a", Epoch: f.epoch, Ordinal: f.ordinal, Body: &fsmpb.Fact_Feature{
			Feature: &fsmpb.FeatureEvent{Type: fsmpb.EventType_DO_NOT_DISTURB, Device: []string{"1000", "1001"}[i%2], On: i%4 < 2},
		}}}})
	}
}

func (f *features) feed() *fsm.Feed { return f.machine.View().Feed() }

// held is how many positions a Gaps has.
func (x *Gaps) held() (n int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, list := range x.at {
		n += len(list)
	}
	return n
}

// Clients that come back after minutes have the gap looked through once for all of them,
// and it is forgotten when they are back.
func TestGapsAreShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, x := newFeatures(t, 0), new(Gaps)
		from := f.feed().Last()
		f.happen(500)
		to := f.feed().Last()
		for i := range 6 {
			at, err := x.of(f.feed(), fsm.DeviceSubject("pbx", "1000"), from, to)
			if err != nil || len(at) != 500 {
				t.Fatalf("client %d missed %d records, %v", i, len(at), err)
			}
			if x.records != 1000 || x.held() != 2000 { // one for the switch, and one for the device
				t.Fatalf("client %d: %d positions of %d records are kept", i, x.held(), x.records)
			}
		}
		synctest.Sleep(gapsKept)
		if held := x.held(); held != 0 {
			t.Errorf("%d positions are still kept", held)
		}
	})
}

// What the feed has dropped isn't kept either, however long clients come and go.
func TestGapsFollowTheFeed(t *testing.T) {
	const most = 1024
	f, x := newFeatures(t, most), new(Gaps)
	device := fsm.DeviceSubject("pbx", "1000")
	for range 40 {
		before := f.feed().Last()
		f.happen(100)
		at, err := x.of(f.feed(), device, before, f.feed().Last())
		if err != nil || len(at) != 100 {
			t.Fatalf("%d records, %v, want 100", len(at), err)
		}
		if x.records > 3*most {
			t.Fatalf("%d records are kept, and the feed has %d", x.records, most)
		}
	}
	feed := f.feed()
	if _, err := x.of(feed, device, fsm.Position{}, feed.Last()); err == nil {
		t.Error("records that are gone were not missed")
	}
	// Whoever was away for longer finds what there is, too.
	heard := 0
	_ = feed.After(feed.Floor(), func(r *fsm.Record) bool {
		if r.GetFeature().GetDevice() == "1000" {
			heard++
		}
		return true
	})
	all, err := x.of(feed, device, feed.Floor(), feed.Last())
	if err != nil || len(all) != heard || heard < most/4 {
		t.Errorf("%d of %d records, %v", len(all), heard, err)
	}
	// A device of another switch may have the same number.
	if other, _ := x.of(feed, fsm.DeviceSubject("other", "1000"), feed.Floor(), feed.Last()); len(other) > 0 {
		t.Error("an event of another switch is among them")
	}
}
