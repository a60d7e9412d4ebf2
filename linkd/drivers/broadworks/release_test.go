package broadworks

import (
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/transport/xsi"
	"google.golang.org/protobuf/proto"
)

// timedEvent is a line of a recording in testdata: the ms since its start, and an event's XML. The pickups are
// scripted, and the other recordings come from the simulator. None of them ever changes.
type timedEvent struct {
	at    time.Duration
	event *xsi.SubscriptionEvent
}

func loadRecording(t *testing.T, name string) (events []timedEvent) {
	f, err := os.Open("testdata/" + name + ".txt.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(unzipped)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		number, xml, _ := strings.Cut(line, " ")
		ms, err := strconv.Atoi(number)
		if err != nil {
			t.Fatal(err)
		}
		doc, _, err := xsi.Decode([]byte(xml))
		if err != nil {
			t.Fatal(err)
		}
		events = append(events, timedEvent{time.Duration(ms) * time.Millisecond, doc.(*xsi.SubscriptionEvent)})
	}
	return events
}

// receiveShared delivers an event of the shared channel set.
func (r *rig) receiveShared(e *xsi.SubscriptionEvent) {
	r.subscribeOnce(e, e.SubscriptionID)
	r.take(e)
}

// receiveOwn delivers an event of the node's own subscriptions.
func (r *rig) receiveOwn(e *xsi.SubscriptionEvent) {
	device := r.subscribeOnce(e, hotstandby.SubscriptionOf(e.Target()))
	r.feed(ownset.Item{Kind: ownset.Event, Device: device, User: e.Target(), Event: e, At: time.Now()})
}

// subscribeOnce gives an event's device a subscription, unless it has one.
func (r *rig) subscribeOnce(e *xsi.SubscriptionEvent, subscription string) (device string) {
	device = r.c.link.users.Device(e.Target())
	if !r.c.HasMonitor(device) {
		r.c.link.subs.Put(subscription, device)
	}
	return device
}

// replay returns the facts of a recording, with their notes.
func replay(t *testing.T, events []timedEvent, level uint32, hotStandby bool) (facts []*fsmpb.Fact) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.state.FeatureLevel = level
		receive := r.receiveShared
		if hotStandby {
			receive = r.receiveOwn
			r.c.standbys = hotstandby.NewSource(r.c.link.standbyOptions(), r.c.intake, r.c.link.views)
		}
		time.Sleep(xsiintake.FailoverWait)
		start := time.Now()
		for _, e := range events {
			time.Sleep(time.Until(start.Add(e.at)))
			synctest.Wait() // a timer that is due goes first
			receive(e.event)
			r.commitAll()
		}
		for range events {
			synctest.Sleep(2 * xsiintake.CauseWait)
			r.commitAll()
		}
		r.c.WithEventLock(func() { facts = r.Facts })
	})
	return facts
}

// digest is a checksum of the facts and notes that a flow produces at a feature level. A flow is the name of a
// recording, with the suffix @shared or @hot.
func digest(t *testing.T, flow string, level uint32) string {
	name, mode, _ := strings.Cut(flow, "@")
	sum := sha256.New()
	for _, f := range replay(t, loadRecording(t, name), level, mode == "hot") {
		f.Arrived = 0 // it counts from the start of the process
		slices.SortStableFunc(f.Notes, func(a, b *fsmpb.Note) int { return strings.Compare(a.Key, b.Key) })
		b, err := proto.MarshalOptions{Deterministic: true}.Marshal(f)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(sum, "%d %s", len(b), b)
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

// During a rolling upgrade, nodes of both releases must derive the same facts and read each other's
// notes. The checksums were made by each release's own driver, and never change.
func TestClosedLevelsHaveTheFactsAndNotesOfTheirReleases(t *testing.T) {
	for level := uint32(fsm.OldestLevel); level < fsm.MaxLevel; level++ {
		text, err := os.ReadFile(fmt.Sprintf("testdata/level%d.sums", level))
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			flow, want, _ := strings.Cut(strings.TrimSpace(line), " ")
			if got := digest(t, flow, level); got != want {
				t.Errorf("level %d, %s: checksum %s, want %s", level, flow, got, want)
			}
		}
	}
}
