package raftnet

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/raftnet/pipenet"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

func TestKnockNeedsOnlyTheKernel(t *testing.T) {
	stalled, err := net.Listen("tcp", "127.0.0.1:0") // never accepts
	if err != nil {
		t.Fatal(err)
	}
	defer stalled.Close()
	from, address := tcpPort(t, "n1"), JoinDisk(stalled.Addr().String(), "disk")
	if err := from.Knock(t.Context(), address); err != nil {
		t.Errorf("knock at a stalled process: %v", err)
	}
	stalled.Close()
	if err := from.Knock(t.Context(), address); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("knock at a closed port: %v, want a refusal", err)
	}
}

func TestKnockIsMeasuredAndNotRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, secured := pipenet.New(), withSecret(secret.New())
		delay := 90 * time.Millisecond
		from := pipePort(t, n, "n1", secured, func(c *Config) {
			c.Detours = viaN2{}
			c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				time.Sleep(delay)
				return n.Dialer("n1")(ctx, address)
			}
		})
		to := pipePort(t, n, "n3", secured)
		if _, _, err := from.Probe(t.Context(), "n3"); err != nil {
			t.Fatal(err)
		}
		delay /= 3
		if err := from.Knock(t.Context(), "n3"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if s := to.Stats(); s.Accepted != 2 || s.Refused != 0 || s.PeerConns != 0 {
			t.Errorf("the far port counted %+v, want two orderly connections", s)
		}
		if got := from.RoundTrip("n3"); got != delay {
			t.Errorf("the round trip is %v, want %v", got, delay)
		}
	})
}

func TestKnockUsesTheDetour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from, _ := cutStream(t)
		if _, err := from.Call(t.Context(), "n3", "echo", nil); err != nil {
			t.Fatal(err)
		}
		if err := from.Knock(within(t, time.Second), "n3"); err != nil {
			t.Error(err)
		}
	})
}
