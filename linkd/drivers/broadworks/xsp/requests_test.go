package xsp

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// newConn returns a connection that sends nothing.
func newConn(t *testing.T) *Conn {
	conn, err := New(Options{
		Servers: []string{"http://xsp:80"}, MaxOutstanding: 8, RequestTimeout: time.Second, Logger: hclog.NewNullLogger(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	return conn
}

// The server may have obeyed such a request, so its snapshot can come on the next channel.
func TestRequestThatOutlivesItsChannelLacksAResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newConn(t)
		c.Go(c.ServeQueue)
		err := c.Await(t.Context(), driver.PriorityIdle, func(context.Context) error {
			c.End(driver.ErrTimeout)
			time.Sleep(time.Second)
			return nil
		})
		if !errors.Is(err, ErrNoResponse) {
			t.Errorf("the request returned %v, want ErrNoResponse", err)
		}
	})
}

func TestAbandonedRequestIsNotSentLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newConn(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := c.Await(ctx, driver.PriorityIdle, func(context.Context) error {
			t.Error("the request was sent after its caller had left")
			return nil
		})
		if err == nil || errors.Is(err, ErrNoResponse) {
			t.Errorf("the request returned %v, want the context's error alone", err)
		}
		c.Go(c.ServeQueue)
		time.Sleep(time.Second)
		c.End(driver.ErrClosed)
	})
}
