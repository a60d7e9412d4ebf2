package operator

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

// An hour of rates is kept; they are those of what came since the last count, and of the link
// that is driven.
func TestRates(t *testing.T) {
	m := machine(t, nil, "a", "b")
	tellEach(t, m, 1, 2)
	s := New(Options{
		Replica: fixed{m}, Raft: with(&fakeRaft{}),
		Links: func() []*apipb.LinkInfo {
			return []*apipb.LinkInfo{{Switch: "pbx", State: "active", RoundTripUs: 2500}, {Switch: "pbx", State: "spare", RoundTripUs: 9000}}
		},
	})
	c := countFrom(fsm.Position{})
	c.count(m.View().Feed())
	c.count(m.View().Feed()) // nothing came
	s.keepRates(time.UnixMilli(1), m.View(), c)
	r, err := s.Rates(t.Context(), connect.NewRequest(&apipb.RatesRequest{}))
	if err != nil || len(r.Msg.Switches) != 1 {
		t.Fatalf("got %v, %v", r, err)
	}
	if pbx := r.Msg.Switches[0]; pbx.Switch != "pbx" || pbx.Events[0] != 0.2 || pbx.Calls[0] != 0 || pbx.RoundTrip[0] != 2.5 {
		t.Errorf("got %v", pbx)
	}
	for i := range 2 * ratesKept {
		s.keepRates(time.UnixMilli(int64(i)), m.View(), countFrom(c.at))
	}
	r, err = s.Rates(t.Context(), connect.NewRequest(&apipb.RatesRequest{}))
	if err != nil {
		t.Fatal(err)
	}
	if pbx := r.Msg.Switches[0]; len(pbx.Events) != ratesKept || pbx.Events[0] != 0 || r.Msg.LastMs != 2*ratesKept-1 {
		t.Errorf("%d are kept, the oldest is %g, the last of %d ms", len(pbx.Events), pbx.Events[0], r.Msg.LastMs)
	}
}

// tellEach has the feed tell of a session each.
func tellEach(t *testing.T, m *fsm.Machine, sessions ...uint64) {
	t.Helper()
	for _, x := range sessions {
		data, err := proto.Marshal(&fsmpb.Entry{TimeMs: 1, Level: 1, Commands: []*fsmpb.Command{{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: x, Node: "n1", Nonce: "x"}}}}})
		if err != nil {
			t.Fatal(err)
		}
		if r, err := m.Apply(100+x, 1, data); err != nil || r[0].Err != nil {
			t.Fatal(r, err)
		}
	}
}

// What came before the first ten seconds were over doesn't count, and all that came after does.
func TestCountRates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := machine(t, nil, "a", "b")
		s := New(Options{Replica: fixed{m}, Raft: with(&fakeRaft{}), Links: func() []*apipb.LinkInfo { return nil }})
		go s.CountRates(t.Context())
		time.Sleep(time.Second)
		tellEach(t, m, 1)
		time.Sleep(rateEvery)
		tellEach(t, m, 2)
		time.Sleep(rateEvery)
		r, err := s.Rates(t.Context(), connect.NewRequest(&apipb.RatesRequest{}))
		if err != nil {
			t.Fatal(err)
		}
		if pbx := r.Msg.Switches; len(pbx) != 1 || len(pbx[0].Events) != 1 || pbx[0].Events[0] != 0.1 {
			t.Errorf("got %v, want one event within ten seconds", pbx)
		}
	})
}

func TestRestoredFeedIsNoTraffic(t *testing.T) {
	m := machine(t, nil, "a")
	commands := make([]*fsmpb.Command, mostPerLook+1)
	for i := range commands {
		attach := &fsmpb.AttachSession{Session: 1, Node: "n1", Nonce: strconv.Itoa(i)}
		commands[i] = &fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: attach}}
	}
	data, err := proto.Marshal(&fsmpb.Entry{TimeMs: 1, Level: 1, Commands: commands})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := m.Apply(100, 1, data); err != nil {
		t.Fatal(err)
	}
	feed := m.View().Feed()
	c := countFrom(fsm.Position{})
	c.count(feed)
	if len(c.events) > 0 || c.at != feed.Last() {
		t.Errorf("counted %v up to %s, want nothing up to %s", c.events, c.at, feed.Last())
	}
}
