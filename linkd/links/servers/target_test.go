package servers

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// pair is a switch with the servers east and west. West has the higher priority, and phone 100 is registered at both.
type pair struct {
	*grouptest.PBX
	conn *Conn
}

func withPair(t *testing.T, test func(t *testing.T, p pair)) {
	synctest.Test(t, func(t *testing.T) {
		p := pair{PBX: grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "100")}
		p.conn = &Conn{o: Options{Switch: grouptest.Switch, View: p.View}, members: make(map[string]*member)}
		claim := &fsmpb.ClaimLink{Switch: grouptest.Switch, Link: grouptest.Link, Node: "n1", Term: 1, Servers: true}
		p.Epoch, p.Ordinal = p.Must(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: claim}}), 0
		time.Sleep(time.Second) // a loss at time 0 would not count
		for i, link := range []string{"east", "west"} {
			put := &fsmpb.PutLink{Link: &fsmpb.Link{Name: link, Switch: grouptest.Switch, Address: link + ":1", Priority: int32(i + 1)}}
			p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: put}})
			p.report(link, fsmpb.ServerReport_JOINED)
			p.conn.members[link] = &member{link: link, Connection: registrar{phones: []string{"100"}}}
		}
		p.Watch("100")
		test(t, p)
	})
}

func (p pair) report(link string, kind fsmpb.ServerReport_Kind) {
	p.Fact(reportFact(link, &fsmpb.ServerReport{Kind: kind}))
}

// ring lets a new call of a server ring at the phone, and returns its connection.
func (p pair) ring(link, id string) *fsmpb.Conn {
	e := &fsmpb.CallEvent{Type: fsmpb.EventType_DELIVERED, Via: "100", Subject: &fsmpb.SwitchConn{Call: id, Device: "100"}}
	p.Fact(Qualify(link, &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}}))
	d, _ := p.View().Device(grouptest.Switch, "100")
	return &fsmpb.Conn{Call: slices.Max(d.Calls), Device: "100"}
}

// wantTarget checks the link that gets a request, or the value of its refusal.
func (p pair) wantTarget(when string, r *fsmpb.Request, want string) {
	p.T.Helper()
	m, refusal := p.conn.target(p.View(), r)
	got := refusal.GetValue()
	if m != nil {
		got = m.link
	}
	if got != want {
		p.T.Errorf("%s: the request goes to %s, want %s", when, got, want)
	}
}

func callFrom(device string) *fsmpb.Request {
	return &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: device}
}

func TestReturningServerGetsNewCallsLastUntilItsResync(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		p.wantTarget("by priority", callFrom("100"), "west")
		own := p.ring("west", "1")
		p.report("west", fsmpb.ServerReport_LOST)
		p.report("west", fsmpb.ServerReport_JOINED)
		p.wantTarget("registered at both", callFrom("100"), "east")
		p.wantTarget("registered at neither", callFrom("200"), "east")
		p.wantTarget("the returning server's own call", &fsmpb.Request{First: own}, "west")
		p.conn.members["west"].Connection = registrar{phones: []string{"100", "200"}}
		p.wantTarget("registered only at the returning server", callFrom("200"), "west")
		p.report("west", fsmpb.ServerReport_RESYNCED)
		p.wantTarget("after the resync", callFrom("100"), "west")
	})
}

func TestRequestGoesToTheServerOfItsCall(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		first, second, other := p.ring("east", "1"), p.ring("east", "2"), p.ring("west", "1")
		p.wantTarget("one call", &fsmpb.Request{Device: "100", First: first}, "east")
		p.wantTarget("two calls of one server", &fsmpb.Request{First: first, Second: second}, "east")
		p.wantTarget("calls of two servers", &fsmpb.Request{First: first, Second: other}, twoServers().Value)
		p.wantTarget("a routing dialogue", &fsmpb.Request{SwitchRoute: "east" + fsm.ServerSeparator + "7"}, "east")
		delete(p.conn.members, "east")
		p.wantTarget("the call's server has no connection", &fsmpb.Request{Device: "100", First: first}, noServer().Value)
	})
}

func TestSecondAddressOfAServerGetsNoRequests(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		p.Fact(reportFact("west", &fsmpb.ServerReport{Kind: fsmpb.ServerReport_DUPLICATE, SameAs: "east"}))
		p.wantTarget("beside the first address", callFrom("100"), "east")
		delete(p.conn.members, "east")
		p.wantTarget("alone", callFrom("100"), noServer().Value)
	})
}

// queueing is a connection whose driver takes a request only when the test calls take.
type queueing struct {
	Connection
	life *driver.Base
	take orderFunc
}

func (q *queueing) Execute(_ uint64, order orderFunc, _ func(error)) { q.take = order }
func (q *queueing) Done() <-chan struct{}                            { return q.life.Done() }
func (q *queueing) Err() error                                       { return q.life.Err() }

// startAttempt starts a request about call 1 of the server east.
func startAttempt() (*attempt, *queueing) {
	q := &queueing{life: driver.NewBase(driver.Limits{})}
	a := newAttempt(&member{link: "east", Connection: q}, 1, func() (*driver.Request, error) {
		return &driver.Request{Params: new(fsmpb.Request), First: &fsmpb.SwitchConn{Call: "east/1"}}, nil
	})
	a.start()
	return a, q
}

func TestWithdrawnRequestIsNeverWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, q := startAttempt()
		if err := a.wait(time.Second); !errors.Is(err, driver.ErrNotSent) {
			t.Errorf("a request that the driver has not taken ends with %v", err)
		}
		if o, err := q.take(); o != nil || !errors.Is(err, driver.ErrNotSent) {
			t.Errorf("the driver then gets %v, %v", o, err)
		}
	})
}

func TestTakenRequestHasAnUnknownOutcomeIfItsServerIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, q := startAttempt()
		if o, err := q.take(); err != nil || o.First.Call != "1" {
			t.Fatalf("the driver gets %v, %v; want the server's own call ID", o, err)
		}
		time.AfterFunc(2*time.Second, func() { q.life.End(driver.ErrClosed) })
		if err := a.wait(time.Second); !errors.Is(err, driver.ErrTimeout) || q.Err() == nil {
			t.Errorf("the request ends with %v while its connection has %v", err, q.Err())
		}
	})
}
