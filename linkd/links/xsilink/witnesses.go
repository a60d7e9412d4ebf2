package xsilink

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
func (l *link) alternatives() []string {
	if l.o.Alternatives == nil {
		return nil
	}
	return l.o.Alternatives()
}

func (l *link) newWitnesses() (w witnesses) {
	for _, address := range l.alternatives() {
		options := l.clientOptions(l.o.Self)
		options.URL, options.Throttle = l.o.urlOf(address), new(xsi.Throttle)
		options.Trace, options.Throttled, options.Unauthorized = nil, nil, nil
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
			case err == nil, refused(err), errors.Is(err, xsi.ErrChannelSetGone):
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
