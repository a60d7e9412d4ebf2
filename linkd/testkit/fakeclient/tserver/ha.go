package tserver

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// HA is the management layer of a primary and a backup, which follow Genesys' link selection:
//
//   - The primary opens all links, and takes the highest that reports normal within ConnectTimeout. It does
//     not fail back.
//   - The backup opens only the links of the highest priority, and drops a lower one.
//   - When the primary loses its link, the two change roles.
//
// The model assumes that each link is dialled once per attempt, that a lower link is taken only when the time
// is up, and that the two always agree on their roles.
type HA struct {
	// ConnectTimeout is T-Server's connect-tout; 0: 2 s.
	ConnectTimeout time.Duration

	mu      sync.Mutex
	servers []*TServer      // the primary first
	term    context.Context // ends at the next change of roles
	endTerm context.CancelFunc
}

func (h *HA) join(t *TServer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.servers = append(h.servers, t)
	if h.term == nil {
		h.term, h.endTerm = context.WithCancel(context.Background())
	}
}

// Primary returns the T-Server that serves the pair's clients now.
func (h *HA) Primary() *TServer {
	primary, _ := h.roles()
	return primary
}

// SwitchOver changes the roles, as an operator can.
func (h *HA) SwitchOver() { h.demote(h.Primary()) }

func (h *HA) roles() (primary *TServer, term context.Context) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.servers[0], h.term
}

// demote changes the roles if t is the primary.
func (h *HA) demote(t *TServer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.servers[0] != t {
		return
	}
	slices.Reverse(h.servers)
	h.endTerm()
	h.term, h.endTerm = context.WithCancel(context.Background())
}

// isTop reports whether no link has a higher priority.
func (t *TServer) isTop(address string) bool {
	return !slices.ContainsFunc(t.o.Links, func(other string) bool { return t.o.Priorities[other] > t.o.Priorities[address] })
}

// selectByPriority makes one attempt, which a change of roles ends.
func (t *TServer) selectByPriority(ctx context.Context) (*link, error) {
	primary, term := t.o.HA.roles()
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(t.o.HA.ConnectTimeout, connectTimeout))
	defer cancel()
	defer context.AfterFunc(term, cancel)()
	opened := make([]*link, len(t.o.Links))
	var tries sync.WaitGroup
	for i, address := range t.o.Links {
		if t != primary && !t.isTop(address) {
			continue
		}
		tries.Go(func() {
			opened[i], _ = openLink(ctx, t.o.Dial, address, (*link).awaitNormal)
			if opened[i] != nil && t.isTop(address) {
				cancel()
			}
		})
	}
	tries.Wait()
	opened = slices.DeleteFunc(opened, func(l *link) bool { return l == nil })
	if len(opened) == 0 {
		return nil, errors.New("no link reports status normal")
	}
	<-ctx.Done()
	best := slices.MaxFunc(opened, func(a, b *link) int { return cmp.Compare(t.o.Priorities[a.address], t.o.Priorities[b.address]) })
	for _, l := range opened {
		if l != best {
			l.conn.Close()
		}
	}
	return best, nil
}

// adopt begins the use of a link. It is closed if the T-Server becomes the backup and has a higher one, until
// stop is called. At another address than the last, every monitor is new and needs a snapshot.
func (t *TServer) adopt(l *link) (stop func() bool) {
	t.update(func() {
		if t.previous == l.address {
			return
		}
		t.previous = l.address
		for _, m := range t.monitors {
			m.xref, m.synced = "", false
		}
	})
	dropIfLower := func() {
		if !t.isTop(l.address) {
			l.conn.Close()
		}
	}
	primary, term := t.o.HA.roles()
	if t != primary {
		dropIfLower()
	}
	return context.AfterFunc(term, dropIfLower)
}
