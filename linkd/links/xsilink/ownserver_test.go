package xsilink

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/ownset"
)

// The server may have obeyed such a request, so its snapshot can come on the next channel.
func TestRequestThatOutlivesItsChannelLacksAResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newRig(t).c
		c.Gate(nil)
		c.Go(c.Serve)
		err := c.await(t.Context(), driver.Idle, func(context.Context) error {
			c.End(driver.ErrTimeout)
			time.Sleep(time.Second)
			return nil
		})
		if !errors.Is(err, ownset.ErrNoResponse) {
			t.Errorf("the request returned %v, want ErrNoResponse", err)
		}
	})
}

func TestAbandonedRequestIsNotSentLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newRig(t).c
		c.Gate(nil)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := c.await(ctx, driver.Idle, func(context.Context) error {
			t.Error("the request was sent after its caller had left")
			return nil
		})
		if err == nil || errors.Is(err, ownset.ErrNoResponse) {
			t.Errorf("the request returned %v, want the context's error alone", err)
		}
		c.Go(c.Serve)
		time.Sleep(time.Second)
		c.End(driver.ErrClosed)
	})
}
