package dnscache

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	lookupLimit = 30 * time.Second
	lookupGap   = time.Second      // least time between two lookups of a name that has addresses
	refresh     = 10 * time.Second // between the lookups of Start
	slow        = 3 * time.Second  // a resolver that takes longer has skipped a name server
	// stagger is the head start of one address before the next is tried too (RFC 8305).
	stagger = 250 * time.Millisecond
	// forget is how long a name is kept that is neither dialled nor listed for Start.
	forget = time.Hour
)

// Cache remembers the addresses of host names. The zero value needs only Lookup.
type Cache struct {
	Lookup func(ctx context.Context, host string) ([]string, error)

	mu    sync.Mutex
	hosts map[string]*entry
	ctx   context.Context // nil before Start and after its stop
	tasks sync.WaitGroup
}

type entry struct {
	addresses []string
	used      time.Time
	began     time.Time     // the last lookup
	done      chan struct{} // closed when that has ended
	took      time.Duration // of the last lookup that has ended
	err       error
}

func (e *entry) busy() bool {
	select {
	case <-e.done:
		return false
	default:
		return e.done != nil
	}
}

// Start keeps the names in the given host:port addresses resolved, until stop is called. Without
// it, Dial leaves names to the dialer.
func (c *Cache) Start(addresses func() []string) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	c.mu.Lock()
	c.ctx, c.hosts = ctx, make(map[string]*entry)
	c.mu.Unlock()
	c.tasks.Go(func() {
		tick := time.NewTicker(refresh)
		defer tick.Stop()
		for {
			for _, a := range addresses() {
				c.resolve(a)
			}
			c.mu.Lock()
			maps.DeleteFunc(c.hosts, func(_ string, e *entry) bool { return time.Since(e.used) > forget })
			c.mu.Unlock()
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
		}
	})
	return func() {
		c.mu.Lock()
		c.ctx = nil
		c.mu.Unlock()
		cancel()
		c.tasks.Wait()
	}
}

// resolve starts a lookup of an address's host if one is due, and returns its entry; nil if it
// needs none.
func (c *Cache) resolve(address string) *entry {
	host, _, err := net.SplitHostPort(address)
	if _, notIP := netip.ParseAddr(host); err != nil || host == "" || notIP == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx == nil {
		return nil
	}
	e := c.hosts[host]
	if e == nil {
		e = new(entry)
		c.hosts[host] = e
	}
	if e.used = time.Now(); e.busy() || len(e.addresses) > 0 && time.Since(e.began) < lookupGap {
		return e
	}
	e.began, e.done = time.Now(), make(chan struct{})
	ctx, cancel := context.WithTimeout(c.ctx, lookupLimit)
	c.tasks.Go(func() {
		defer cancel()
		found, err := c.Lookup(ctx, host)
		c.mu.Lock()
		defer c.mu.Unlock()
		if e.took, e.err = time.Since(e.began), err; err == nil {
			e.addresses = found
		}
		close(e.done)
	})
	return e
}

// Dialer opens a connection to host:port.
type Dialer = func(ctx context.Context, address string) (net.Conn, error)

// Dialer returns dial with host names replaced by their addresses.
func (c *Cache) Dialer(dial Dialer) Dialer {
	return func(ctx context.Context, address string) (net.Conn, error) {
		if e := c.resolve(address); e != nil {
			_, port, _ := net.SplitHostPort(address)
			return c.race(ctx, e, port, dial)
		}
		return dial(ctx, address)
	}
}

// race tries the known addresses, and any new ones that the lookup finds meanwhile. If all known
// ones fail, it returns the first error without waiting for the lookup: a refused connection is
// evidence of a crash, and the caller's next attempt has the result.
func (c *Cache) race(ctx context.Context, e *entry, port string, dial Dialer) (_ net.Conn, failure error) {
	type result struct {
		conn net.Conn
		err  error
	}
	results, open := make(chan result), 0
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		for cancel(); open > 0; open-- {
			if r := <-results; r.err == nil {
				r.conn.Close()
			}
		}
	}()
	var tried []string
	for {
		c.mu.Lock()
		known, err, busy, done := e.addresses, e.err, e.busy(), e.done
		c.mu.Unlock()
		if !busy {
			done = nil
		}
		var next <-chan time.Time
		switch i := slices.IndexFunc(known, func(a string) bool { return !slices.Contains(tried, a) }); {
		case i >= 0:
			tried, open, next = append(tried, known[i]), open+1, time.After(stagger)
			go func() {
				conn, err := dial(ctx, net.JoinHostPort(known[i], port))
				results <- result{conn, err}
			}()
		case open > 0:
		case failure != nil:
			return nil, failure
		case !busy:
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
		}
		select {
		case r := <-results:
			if open--; r.err == nil {
				return r.conn, nil
			} else if failure == nil {
				failure = r.err
			}
		case <-next:
		case <-done:
		case <-ctx.Done():
			if len(tried) == 0 {
				return nil, &net.OpError{Op: "dial", Net: "tcp", Err: fmt.Errorf("no response from DNS: %w", ctx.Err())}
			}
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
		}
	}
}

// Trouble describes the first name whose lookup fails or is slow, and is empty if there is none.
func (c *Cache) Trouble() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, host := range slices.Sorted(maps.Keys(c.hosts)) {
		switch e := c.hosts[host]; {
		case time.Since(e.used) > 2*refresh:
		case e.err != nil:
			return fmt.Sprintf("the DNS lookup of %s fails (%v)", host, e.err)
		case e.took > slow || e.busy() && time.Since(e.began) > slow:
			return fmt.Sprintf("the DNS lookup of %s takes over %s", host, slow)
		}
	}
	return ""
}
