package raftnet

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/raftnet/pipenet"
)

// forgottenConn discards its output once a firewall has forgotten it.
type forgottenConn struct {
	net.Conn
	forgotten *atomic.Bool
}

func (c forgottenConn) Write(b []byte) (int, error) {
	if c.forgotten.Load() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func TestSlowHandshakeDoesNotDelayTheReplacementOfASilentConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := pipenet.New()
		var forgotten atomic.Bool
		dial := func(ctx context.Context, address string) (net.Conn, error) {
			if forgotten.Load() {
				return n.Dialer("n1")(ctx, address)
			}
			time.Sleep(time.Second) // the first SYN is lost
			c, err := n.Dialer("n1")(ctx, address)
			return forgottenConn{c, &forgotten}, err
		}
		a := pipePort(t, n, "n1", func(c *Config) { c.Dial = dial })
		pipePort(t, n, "n2").Handle("echo", echo)
		if _, err := a.Call(t.Context(), "n2", "echo", nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)

		forgotten.Store(true)
		_, err := a.Call(within(t, 5*minPatience), "n2", "echo", nil)
		if !errors.Is(err, errStale) {
			t.Fatalf("the call on the forgotten connection returned %v, want %v", err, errStale)
		}
	})
}

// laggingConn delays its output, as if its peer were slow to read it.
type laggingConn struct {
	net.Conn
	until *atomic.Pointer[time.Time]
}

func (c laggingConn) Write(b []byte) (int, error) {
	if until := c.until.Load(); until != nil {
		time.Sleep(time.Until(*until))
	}
	return c.Conn.Write(b)
}

func TestOverloadedPeerKeepsItsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := pipenet.New()
		var overloaded atomic.Pointer[time.Time]
		dial := func(ctx context.Context, address string) (net.Conn, error) {
			if overloaded.Load() != nil {
				time.Sleep(300 * time.Millisecond)
				return n.Dialer("n1")(ctx, address)
			}
			c, err := n.Dialer("n1")(ctx, address)
			return laggingConn{c, &overloaded}, err
		}
		a := pipePort(t, n, "n1", func(c *Config) { c.Dial = dial })
		pipePort(t, n, "n2").Handle("echo", echo)
		if _, err := a.Call(t.Context(), "n2", "echo", nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)

		overloaded.Store(new(time.Now().Add(time.Second)))
		if _, err := a.Call(t.Context(), "n2", "echo", nil); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Second) // until the last probe has ended
	})
}
