package xsp

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// witnessWait is how long another XSP may take to respond.
const witnessWait = time.Second

// witnesses are clients of the switch's other XSPs, for the time of one silence. The node need not
// have a link open to them. An entry is nil once its XSP has rejected the login, which is not repeated.
type witnesses []*xsi.Client

// alternatives returns the addresses of the switch's other XSPs.
func (c *Conn) alternatives() []string {
	if c.o.Alternatives == nil {
		return nil
	}
	return c.o.Alternatives()
}

func (c *Conn) newWitnesses() (w witnesses) {
	for _, address := range c.alternatives() {
		options := c.clientOptions(URL(address, c.o.TLSConfig))
		options.Throttle = new(xsi.Throttle)
		client, err := xsi.NewClient(options)
		if err == nil { // that XSP's own link reports an invalid address
			w = append(w, client)
		}
	}
	return w
}

// anyServes reports whether an XSP lists a channel set within witnessWait, for which it needs the
// Application Server.
func (w witnesses) anyServes(ctx context.Context, set string) bool {
	ctx, cancel := context.WithTimeout(ctx, witnessWait)
	defer cancel()
	var served atomic.Bool
	var requests sync.WaitGroup
	for n, client := range w {
		if client == nil {
			continue
		}
		requests.Go(func() {
			_, err := client.ChannelSet(ctx, set)
			switch {
			case errors.Is(err, xsi.ErrUnauthorized):
				client.Close()
				w[n] = nil
			case err == nil, Refused(err), errors.Is(err, xsi.ErrChannelSetGone):
				served.Store(true)
				cancel()
			}
		})
	}
	requests.Wait()
	return served.Load()
}

func (w witnesses) close() {
	for _, client := range w {
		if client != nil {
			client.Close()
		}
	}
}
