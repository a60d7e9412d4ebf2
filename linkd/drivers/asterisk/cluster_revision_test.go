package asterisk_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/amiface"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// withoutHangups is a connection to Asterisk that lacks the Hangup events while on is set.
type withoutHangups struct {
	net.Conn
	lines *bufio.Reader
	on    *atomic.Bool
	rest  []byte
}

func (c *withoutHangups) Read(p []byte) (n int, err error) {
	for dropping := false; len(c.rest) == 0; {
		line, err := c.lines.ReadBytes('\n')
		if err != nil {
			return 0, err
		}
		if dropping = dropping || c.on.Load() && bytes.Equal(line, []byte("Event: Hangup\r\n")); !dropping {
			c.rest = line
		}
		dropping = dropping && len(line) > 2
	}
	n = copy(p, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}

// A resync clears a call whose Hangup never came. The standby must not show it again, whether or not it
// has had time to notice.
func TestAsteriskClearedCallStaysClearedAfterAFailover(t *testing.T) {
	for _, wait := range []time.Duration{0, 5 * time.Second} {
		t.Run(fmt.Sprint("failover after ", wait), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, linktest.Asterisk, "n1", "n2")
				defer r.Close()
				var lossy atomic.Bool
				for _, n := range r.Nodes {
					n.Adjust = func(o *linktest.Setup) {
						o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
							c, err := n.Dial(ctx, address)
							if err != nil {
								return nil, err
							}
							return &withoutHangups{Conn: c, lines: bufio.NewReader(c), on: &lossy}, nil
						}
					}
					n.Start()
				}
				r.Begin("n1")
				r.Do(switchsim.Move{Action: "answer", Device: "1903", Call: r.Do(switchsim.Move{Action: "dial", Device: "1902", To: "1903"})})
				call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
				r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
				time.Sleep(time.Second)
				lossy.Store(true)
				r.Do(switchsim.Move{Action: "clear", Device: "1900", Call: call})
				time.Sleep(1100 * time.Millisecond)
				lossy.Store(false)
				stuck := func() bool { d, _ := r.State().Device("sw", "1900"); return len(d.Calls) > 0 }
				if !stuck() {
					t.Fatal("the call has ended without its Hangup")
				}
				for range 3 { // a channel that is ending may be absent once
					if stuck() {
						r.Must(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", By: "test"}}})
						r.Settle()
						r.Await(time.Minute, "the resync", linktest.Ready)
					}
				}
				if stuck() {
					t.Fatal("the resync has not cleared the call")
				}
				time.Sleep(wait)
				from := r.End()
				r.Nodes["n1"].Kill()
				r.Leads("n2")
				time.Sleep(10 * time.Second)
				if got := r.CallRecords(from); len(got) > 0 || stuck() {
					t.Errorf("the failover caused %q", got)
				}
				compareAMI(r)
			})
		})
	}
}

// The call entered its queue before a monitored party was in it, so no event has reported the queue.
func TestAsteriskResyncWithoutAGapAddsNoParty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) { linktest.Asterisk(o); o.Rate = 2 }, "n1", "n2")
		defer r.Close()
		r.Leads("n1")
		for _, d := range r.Sim.Truth().Devices {
			if d.Kind != "queue" {
				r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: d.ID, Filter: ^uint64(0)}}})
			}
		}
		time.Sleep(10 * time.Second)
		r.Await(time.Minute, "a call that rings while it waits in a queue", func(*fsm.State) bool {
			return slices.ContainsFunc(r.Sim.AMI().Calls, func(c amiface.CallTruth) bool {
				has := func(s model.State) bool {
					return slices.ContainsFunc(c.Parts, func(p model.Party) bool { return p.State == s })
				}
				return has(model.Queued) && has(model.Alerting)
			})
		})
		r.Sim.Locked(r.Sim.Model.Pause)
		r.Settle()
		from := r.End()
		r.Nodes["n1"].Kill()
		r.Leads("n2")
		time.Sleep(time.Second)
		if got := strings.Join(r.CallRecords(from), "; "); strings.Contains(got, "QUEUED") || strings.Contains(got, "messagesLost") {
			t.Errorf("the failover caused %s", got)
		}
	})
}
