package registrar

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/emiago/sipgo/sip"
)

// What strangers say of whether they take a call.
func TestWhoCanTakeACall(t *testing.T) {
	c := NewChecker(CheckOptions{Targets: []string{"127.0.0.8/31"}, TimeLimit: 20 * time.Second, Keep: time.Minute})
	asked := func(transport string, code int) (uri string) {
		e := listen(t, transport)
		go func() {
			e.accept()
			r := e.request("OPTIONS")
			if transport == "udp" {
				r = e.request("OPTIONS") // the first was lost
			}
			e.reply(r, 100)
			e.reply(r, code)
		}()
		return "sip:1000@" + e.address() + ";transport=" + transport
	}
	quiet := listen(t, "udp")
	hasty := NewChecker(CheckOptions{Targets: []string{pbxHost}, TimeLimit: 100 * time.Millisecond})
	for _, tc := range []struct {
		c         *Checker
		uri, want string
	}{
		{c, asked("udp", 200), ""},
		{c, asked("tcp", 200), ""},
		{c, asked("udp", 486), "it responded with 486 Whatever"},
		{hasty, "sip:1000@" + quiet.address(), "no response within 100ms"},
		{c, "sip:1000@127.0.0.8:9", "connection refused"},
		{c, "sip:1000@127.0.0.8:9;transport=tcp", "connection refused"},
		{c, "sip:1000@127.0.0.7", "127.0.0.7 is not an allowed target"},
		{c, "tel:1000", `"tel:1000" is not a SIP URI`},
		{c, "sip:1000@127.0.0.9\r\nX: y", "is not a SIP URI"},
	} {
		if ok, why := tc.c.Answers(t.Context(), "ivr", tc.uri); ok != (tc.want == "") || !strings.Contains(why, tc.want) {
			t.Errorf("%s: %v, %q, want %q", tc.uri, ok, why, tc.want)
		}
	}
}

// However many want to know, each phone is asked seldom, and few at a time.
func TestNobodyIsAskedMoreThanNeedsBe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewChecker(CheckOptions{Targets: []string{"10.0.0.0/8"}, TimeLimit: 2 * time.Second, Keep: 5 * time.Second})
		var asked, now, most atomic.Int64
		c.ask = func(ctx context.Context, _ target, u *sip.Uri) error {
			asked.Add(1)
			most.Store(max(most.Load(), now.Add(1)))
			defer now.Add(-1)
			if u.User == "dead" {
				<-ctx.Done()
				return ctx.Err()
			}
			time.Sleep(1500 * time.Millisecond)
			return errors.New("busy")
		}
		for i := range 100 { // one of them leaves at once
			ctx, cancel := context.WithCancel(t.Context())
			go c.Answers(ctx, "ivr", fmt.Sprintf("sip:one@10.0.0.1;a=%d", i))
			if i == 0 {
				synctest.Wait()
				cancel()
			}
			defer cancel()
		}
		synctest.Wait()
		if ok, why := c.Answers(t.Context(), "ivr", "sip:one;b@10.0.0.1:5060?c=d"); ok || why != "busy" || asked.Load() != 1 {
			t.Errorf("%v, %q, asked %d times", ok, why, asked.Load())
		}
		time.Sleep(5*time.Second - 1)
		c.Answers(t.Context(), "ivr", "sip:one@10.0.0.1")
		if asked.Load() != 1 {
			t.Error("asked again while the answer counts")
		}
		time.Sleep(time.Nanosecond)
		c.Answers(t.Context(), "ivr", "sip:one@10.0.0.1")
		if asked.Load() != 2 {
			t.Error("not asked again")
		}

		answers := make(chan string, 1000)
		for i := range 4 * checksAtOnce {
			go func() {
				_, why := c.Answers(t.Context(), fmt.Sprint("ivr", i%4), fmt.Sprintf("sip:%d@10.0.0.1", i))
				answers <- why
			}()
		}
		synctest.Sleep(4 * time.Second)
		if got := asked.Load() - 2; got != 2*checksAtOnce || most.Load() != checksAtOnce || len(answers) != 4*checksAtOnce {
			t.Errorf("%d were asked, up to %d at a time; %d have an answer", got, most.Load(), len(answers))
		}
		if _, why := c.Answers(t.Context(), "ivr", "sip:dead@10.0.0.1"); why != "no response within 2s" {
			t.Error(why)
		}
	})
}

// Who asks for many that are silent keeps nobody else from an answer, not even about the same phone.
func TestOneLeavesSlotsToOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewChecker(CheckOptions{Targets: []string{"10.0.0.0/8"}, TimeLimit: 2 * time.Second, Keep: 5 * time.Second})
		c.ask = func(ctx context.Context, at target, _ *sip.Uri) error {
			if at.Address.Addr().String() == "10.0.0.1" {
				return nil
			}
			<-ctx.Done()
			return ctx.Err()
		}
		defer time.Sleep(time.Minute) // all have an answer
		for i := range 10 * checksAtOnce {
			go c.Answers(t.Context(), "wallboard", fmt.Sprintf("sip:1000@10.0.1.%d", i%250))
		}
		synctest.Wait()
		go c.Answers(t.Context(), "wallboard", "sip:1000@10.0.0.1")
		synctest.Wait()
		if ok, why := c.Answers(t.Context(), "ivr", "sip:1000@10.0.0.1"); !ok {
			t.Error(why)
		}
	})
}
