package dnscache

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// zone is a name server and a network. Only the address in open accepts; those in refusing
// refuse, and others are silent.
type zone struct {
	sync.Mutex
	addresses      []string
	delay          time.Duration
	err            error
	open, refusing string
}

func (z *zone) set(change func()) { z.Lock(); defer z.Unlock(); change() }

func (z *zone) lookup(ctx context.Context, _ string) ([]string, error) {
	z.Lock()
	addresses, delay, err := z.addresses, z.delay, z.err
	z.Unlock()
	select {
	case <-time.After(delay):
		return addresses, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (z *zone) dial(ctx context.Context, address string) (net.Conn, error) {
	z.Lock()
	open, refusing := z.open, z.refusing
	z.Unlock()
	switch address {
	case open:
		c, _ := net.Pipe()
		return c, nil
	case refusing:
		return nil, syscall.ECONNREFUSED
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestDial(t *testing.T) {
	missing := errors.New("no such host")
	for name, c := range map[string]struct {
		change  func(*zone)
		err     error
		took    time.Duration
		trouble string
	}{
		"DNS is slow":             {change: func(z *zone) { z.delay = 5 * time.Second }, trouble: "takes over"},
		"DNS fails":               {change: func(z *zone) { z.err = missing }, trouble: "no such host"},
		"the host has moved":      {change: func(z *zone) { z.addresses, z.open, z.delay = []string{"10.0.0.2"}, "10.0.0.2:1", time.Millisecond }, took: time.Millisecond},
		"a crash without DNS":     {change: func(z *zone) { z.open, z.refusing, z.delay = "", z.open, time.Hour }, err: syscall.ECONNREFUSED, trouble: "n1.test"},
		"the second address only": {change: func(z *zone) { z.open = "10.0.0.9:1" }, took: stagger},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				z := &zone{addresses: []string{"10.0.0.1"}, open: "10.0.0.1:1"}
				if c.took == stagger {
					z.addresses = append(z.addresses, "10.0.0.9")
				}
				cache := &Cache{Lookup: z.lookup}
				defer cache.Start(func() []string { return []string{"n1.test:1", "10.0.0.7:1"} })()
				time.Sleep(2 * lookupGap)
				z.set(func() { c.change(z) })
				if c.took == stagger {
					z.set(func() { z.delay = time.Second })
				}
				began := time.Now()
				if _, err := cache.Dialer(z.dial)(t.Context(), "n1.test:1"); !errors.Is(err, c.err) || time.Since(began) != c.took {
					t.Errorf("dial: %v after %s; want %v after %s", err, time.Since(began), c.err, c.took)
				}
				time.Sleep(2 * slow)
				if got := cache.Trouble(); !strings.Contains(got, c.trouble) || (got == "") != (c.trouble == "") {
					t.Errorf("trouble: %q; want %q", got, c.trouble)
				}
			})
		})
	}
}

func TestUnknownNameFails(t *testing.T) {
	z := &zone{err: errors.New("no such host")}
	cache := &Cache{Lookup: z.lookup}
	defer cache.Start(func() []string { return nil })()
	if _, err := cache.Dialer(z.dial)(t.Context(), "n9.test:1"); !errors.Is(err, z.err) {
		t.Errorf("dial: %v", err)
	}
}
