package operator

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/operator/access"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/prometheus/client_golang/prometheus"
)

// askers asks a service that serves whoever reaches it.
type askers struct {
	t     *testing.T
	s     *Service
	guard *access.Guard
	ends  []func() error
}

func newAskers(t *testing.T) *askers {
	guard, err := access.New(access.Options{OpenToAll: func() bool { return true }, Metrics: prometheus.NewRegistry()})
	if err != nil {
		t.Fatal(err)
	}
	return &askers{t: t, s: New(Options{NodeID: "n1", Replica: fixed{machine(t, nil)}}), guard: guard}
}

// ask has so many ask at once, and says how many are refused by then, and why.
func (c *askers) ask(n int, who api.Caller, ask func(context.Context, *Service) error) (refused int, why string) {
	c.t.Helper()
	ctx, err := c.guard.Admit(c.t.Context(), api.Question{Caller: who})
	if err != nil {
		c.t.Fatal(err)
	}
	for range n {
		ctx, cancel := context.WithCancel(ctx)
		came := make(chan error, 1)
		go func() { came <- ask(ctx, c.s) }()
		synctest.Wait()
		select {
		case err := <-came:
			cancel()
			if connect.CodeOf(err) != connect.CodeResourceExhausted {
				c.t.Errorf("%+v: %v", who, err)
				continue
			}
			refused, why = refused+1, err.Error()
		default:
			c.ends = append(c.ends, func() error { cancel(); return <-came })
		}
	}
	return refused, why
}

// leave has all go who are served or wait.
func (c *askers) leave() {
	for _, end := range c.ends {
		_ = end()
	}
	c.ends = nil
}

func watches(ctx context.Context, s *Service) error {
	return s.watch(ctx, &apipb.WatchRequest{Switch: "none"}, func(*apipb.WatchEvent) error { return nil })
}

func follows(ctx context.Context, s *Service) error {
	return s.trace(ctx, &apipb.TraceRequest{Follow: true}, func(*apipb.TraceResponse) error { return nil })
}

func looksBack(ctx context.Context, s *Service) error {
	return s.trace(ctx, new(apipb.TraceRequest), func(*apipb.TraceResponse) error { return nil })
}

func from(i int) api.Caller { return api.Caller{Address: fmt.Sprintf("10.0.0.%d:4711", i)} }

// Nobody keeps others from watching, nor all of them the node's own host, nor people here those at other nodes.
func TestNobodyTakesAllRoom(t *testing.T) {
	for _, x := range []struct {
		name       string
		ask        func(context.Context, *Service) error
		most, each int
	}{{"watch", watches, watchesMax, watchesEach}, {"follow", follows, followsMax, followsEach}} {
		t.Run(x.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newAskers(t)
				defer c.leave()
				if refused, why := c.ask(x.each+3, from(1), x.ask); refused != 3 || !strings.Contains(why, "10.0.0.1 already has") || !strings.Contains(why, "close one") {
					t.Errorf("%d of %d are refused to one: %s", refused, x.each+3, why)
				}
				for i := 2; i <= x.most/x.each; i++ {
					if refused, why := c.ask(x.each, from(i), x.ask); refused > 0 {
						t.Fatalf("%d are refused to asker %d: %s", refused, i, why)
					}
				}
				if refused, why := c.ask(1, from(100), x.ask); refused != 1 || !strings.Contains(why, "use another") {
					t.Errorf("one more than there is room for: %d refused, %s", refused, why)
				}
				if refused, why := c.ask(x.each+1, api.Caller{Host: true, User: "root"}, x.ask); refused > 0 {
					t.Errorf("the host is refused: %s", why)
				}
				if refused, why := c.ask(x.most+1, api.Caller{Node: "n2"}, x.ask); refused > 0 {
					t.Errorf("people at another node are refused: %s", why)
				}
				c.leave()
				if refused, why := c.ask(x.each, from(100), x.ask); refused > 0 {
					t.Errorf("when all have left: %s", why)
				}
			})
		})
	}
}

// 20 people who share a token see a call's diagram at the same time, and nobody's many questions keep others waiting.
func TestTracesOfThePastWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newAskers(t)
		defer c.leave()
		c.s.traceTurn <- struct{}{} // somebody's takes long
		if refused, why := c.ask(20, from(1), looksBack); refused > 0 {
			t.Errorf("%d of 20 are refused: %s", refused, why)
		}
		if refused, why := c.ask(100, from(1), looksBack); refused != 100+20-tracesEach-waitingEach || !strings.Contains(why, "10.0.0.1 already has") {
			t.Errorf("%d of 120 are refused: %s", refused, why)
		}
		gone := len(c.ends)
		if refused, why := c.ask(1, from(2), looksBack); refused > 0 {
			t.Errorf("another one is refused: %s", why)
		}
		for _, end := range c.ends[5:gone] { // who waits may leave
			if err := end(); err == nil {
				t.Error("who left was answered")
			}
		}
		c.ends = append(c.ends[:5], c.ends[gone:]...)
		if refused, why := c.ask(20, from(1), looksBack); refused > 0 {
			t.Errorf("%d are refused when others have left: %s", refused, why)
		}
		<-c.s.traceTurn
		synctest.Wait()
		for _, end := range c.ends {
			if err := end(); err != nil {
				t.Errorf("who waited: %v", err)
			}
		}
		c.ends = nil
	})
}

// Who doesn't read what he asked for makes room for others.
func TestATraceThatNobodyReadsEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newAskers(t)
		defer c.leave()
		slowly := func(ctx context.Context, s *Service) error {
			return s.trace(ctx, new(apipb.TraceRequest), func(*apipb.TraceResponse) error { time.Sleep(2 * sentWithin); return nil })
		}
		c.ask(tracesEach, from(1), slowly)
		time.Sleep(3 * sentWithin)
		for _, end := range c.ends {
			if err := end(); connect.CodeOf(err) != connect.CodeDeadlineExceeded {
				t.Errorf("it ended with %v", err)
			}
		}
		c.ends = nil
	})
}

// busy is a replica whose state changes a thousand times a second.
type busy struct {
	fixed
	looks *int
}

func (b busy) View() *fsm.State { *b.looks++; return b.fixed.View() }
func (b busy) Changed() <-chan struct{} {
	changed := make(chan struct{})
	time.AfterFunc(time.Millisecond, func() { close(changed) })
	return changed
}

// A stream costs little, however much happens that it doesn't ask for.
func TestWatchersLookSeldom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		looks := 0
		s := New(Options{Replica: busy{fixed{machine(t, nil)}, &looks}})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_ = watches(ctx, s)
		if looks < 10 || looks > 25 {
			t.Errorf("it looked %d times in a second, want 20", looks)
		}
	})
}
