package clients

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/prometheus/client_golang/prometheus"
)

// Each debt is incurred and paid through the connection's own methods.
func TestFlushedPositionsWaitForEachDebt(t *testing.T) {
	m := &Monitor{Xref: 1, Device: "1000"}
	for name, debt := range map[string]struct{ incur, pay func(*Conn) }{
		"replay": {
			func(c *Conn) { c.startReplay(c.View(), m, c.ledger.Position(), c.feed.at) },
			(*Conn).readFeed,
		},
		"corrections": {
			func(c *Conn) {
				c.l.d.Crossings.note("pbx", c.View(), c.View(), false)
				c.correctAfterCrossing(m, false, nil)
			},
			(*Conn).readFeed,
		},
		"second messagesLost": {
			func(c *Conn) { c.messagesLost("first"); c.messagesLost("second") },
			func(c *Conn) { time.Sleep(c.untilNextDuty()); c.reportLoss() },
		},
		"link gap": {
			func(c *Conn) {
				c.handleRecord(c.View(), &fsm.Record{Position: c.feed.at.Proto(), Kind: &fsmpb.Record_Status{
					Status: &fsmpb.StatusChange{Status: fsm.StatusMessagesLost, Device: "1000"},
				}})
			},
			func(c *Conn) { c.reportStatus(pass{now: time.Now(), status: fsm.StatusDisabled}) },
		},
		"leaving client": {
			func(c *Conn) { c.Leaving = true },
			func(c *Conn) { c.Leaving = false },
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFeatures(t, 0)
				c := steppedConn(t, f)
				c.Session.monitors.put(m)
				expect := func(when string, want fsm.Position) {
					c.mark()
					c.Flush()
					c.confirmations.read = c.confirmations.sent
					delivered, _ := c.out.Delivered()
					confirmed, _, _ := c.confirmations.state()
					if delivered != want || confirmed != want {
						t.Errorf("%s: delivered %v and confirmed %v, want %v", when, delivered, confirmed, want)
					}
				}
				before := f.feed().Last()
				expect("without a debt", before)
				f.happen(1)
				c.startAtEnd(c.View())
				debt.incur(c)
				expect("with the debt", before)
				began := time.Now()
				debt.pay(c)
				expect("after its payment", f.feed().Last())
				if waited := time.Since(began); waited > time.Second {
					t.Errorf("the loop's timer was set to %v, want 1 s at most", waited)
				}
			})
		})
	}
}

// steppedConn returns a connection at the end of the feed, whose goroutines do not run.
func steppedConn(t *testing.T, f *features) *Conn {
	l, err := New("lines", Place{Name: "desk", Switch: "pbx"}, ServeLeader, Options{QueueBytes: 1 << 20}, Deps{
		Replica: here{f}, Role: here{f}, Gaps: new(Gaps), Crossings: new(Crossings), Backlog: NewBacklog(),
		Metrics: prometheus.NewRegistry(), Logger: hclog.NewNullLogger(),
	}, nil, func(c *Conn) Dialect { return lines{c} })
	if err != nil {
		t.Fatal(err)
	}
	nc, _ := net.Pipe()
	c := newConn(t.Context(), l, nc)
	c.startAtEnd(c.View())
	return c
}
