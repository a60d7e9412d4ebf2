package signon

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// Log is the way into the replicated log.
type Log interface {
	Propose(ctx context.Context, c *fsmpb.Command) (fsm.Result, error)
}

const (
	// gather is how long a sign-on waits for others.
	gather = 100 * time.Millisecond
	// atOnce is how many go into one entry.
	atOnce = 256
	// Most is how many may wait while the log takes none.
	Most = 100_000
	// retry is the pause after a proposal that failed.
	retry = time.Second
)

// Who signs on for a DN.
type Who struct {
	Switch string
	DN     string            // or one of its aliases
	By     string            // tells those of one DN apart: a phone's contact, an agent's channel
	From   fsmpb.ServiceFrom // FROM_REGISTER or FROM_CLIENT
	// Node is the proxy through which a registered phone's calls pass; empty: there is none.
	Node string
	// Extends makes On extend a sign-on that exists, wherever it began, and start none.
	Extends bool
}

// word is the last that was said of somebody.
type word struct {
	until time.Time // zero: it ended
	heard func()    // nil: nobody waits for the log
}

type waiting struct {
	who Who
	word
}

// Desk takes in who signs on and off.
type Desk struct {
	log    Log
	site   string
	logger hclog.Logger

	mu    sync.Mutex
	said  map[Who]word // not in the log yet
	order []Who
	wake  chan struct{}
	full  bool
}

// New makes a desk for a site's node.
func New(log Log, site string, logger hclog.Logger) *Desk {
	return &Desk{log: log, site: site, logger: logger, said: make(map[Who]word), wake: make(chan struct{}, 1)}
}

// On says that somebody is signed on for so long from now on, unless it is said again.
func (d *Desk) On(who Who, life time.Duration) { d.say(who, word{until: time.Now().Add(life)}) }

// Off says that somebody isn't signed on any more.
func (d *Desk) Off(who Who) { d.say(who, word{}) }

// Heard is On, or Off with a life of 0, for somebody who is told once the log has it. It isn't
// called if something else is said of who before.
func (d *Desk) Heard(who Who, life time.Duration, heard func()) {
	w := word{heard: heard}
	if life > 0 {
		w.until = time.Now().Add(life)
	}
	d.say(who, w)
}

func (d *Desk) say(who Who, w word) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, ok := d.said[who]; !ok {
		if len(d.order) >= Most {
			if !d.full {
				d.logger.Error("sign-on queue full: dropping registrations until phones re-register", "waiting", Most)
			}
			d.full = true
			return
		}
		d.order = append(d.order, who)
	}
	d.said[who] = w
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// Run brings what is said into the log until ctx ends.
func (d *Desk) Run(ctx context.Context) {
	for {
		select {
		case <-d.wake:
		case <-ctx.Done():
			return
		}
		clock.Sleep(ctx, gather)
		for late := false; ctx.Err() == nil; {
			some := d.take()
			if len(some) == 0 {
				break
			}
			err := d.propose(ctx, some)
			if err != nil {
				if !late && ctx.Err() == nil {
					d.logger.Warn("sign-ons not committed yet: they are queued", "error", err)
				}
				d.putBack(some)
				clock.Sleep(ctx, retry)
			}
			late = err != nil
		}
	}
}

func (d *Desk) propose(ctx context.Context, some []waiting) error {
	ctx, cancel := context.WithTimeout(ctx, 2*retry) // another log may serve by then, and lives go on
	defer cancel()
	r, err := d.log.Propose(ctx, d.command(some))
	if err != nil {
		return err
	}
	if r.Err != nil {
		return r.Err // not all nodes run this release yet
	}
	for _, w := range some {
		if w.heard != nil {
			w.heard()
		}
	}
	return nil
}

func (d *Desk) take() (some []waiting) {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := min(len(d.order), atOnce)
	for _, who := range d.order[:n] {
		some = append(some, waiting{who, d.said[who]})
		delete(d.said, who)
	}
	if d.order = d.order[n:]; len(d.order) == 0 {
		d.order, d.full = nil, false
	}
	return some
}

// putBack has what didn't get into the log wait again, unless something newer was said.
func (d *Desk) putBack(some []waiting) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, w := range some {
		if _, newer := d.said[w.who]; !newer {
			d.said[w.who], d.order = w.word, append(d.order, w.who)
		}
	}
}

func (d *Desk) command(some []waiting) *fsmpb.Command {
	c := new(fsmpb.SignOns)
	for _, w := range some {
		c.Items = append(c.Items, &fsmpb.SignOns_Item{
			Switch: w.who.Switch, Device: w.who.DN, By: w.who.By, Site: d.site, Extends: w.who.Extends, From: w.who.From, Node: w.who.Node,
			LifeMs: max(0, time.Until(w.until).Milliseconds()),
		})
	}
	return &fsmpb.Command{Kind: &fsmpb.Command_SignOns{SignOns: c}}
}
