package access

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"connectrpc.com/connect"
)

// ShareOf says whose share of what a node can do at once a question takes: a token's, or an address's
// where no token is needed. It is empty for the node's own host. What another node hands on counts
// for nobody here: it did there.
func ShareOf(ctx context.Context) (share string, counts bool) {
	who, _ := ctx.Value(askerKey{}).(asker)
	return who.share, !who.handsOn
}

// Shares are what is taken of something, by ShareOf. The node's own host, where trouble is looked for, has as
// much as all others together.
type Shares struct {
	What       string // as operators know it
	Most, Each int    // of all, and of one

	all int // that others than the host have
	of  map[string]int
}

// Take takes one, or says what to do as there is none.
func (s *Shares) Take(who string) error {
	has, most := s.of[who], s.Each
	if who == "" {
		most = s.Most
	}
	switch {
	case has >= most:
		return connect.NewError(connect.CodeResourceExhausted, fmt.Errorf("%s already has %d %s on this node: close one, or use another node", cmp.Or(who, "the local host"), has, s.What))
	case who != "" && s.all >= s.Most:
		return connect.NewError(connect.CodeResourceExhausted, fmt.Errorf("this node has reached its limit of %s: use another node, or run linkctl on this node's host", s.What))
	case who != "":
		s.all++
	}
	if s.of == nil {
		s.of = make(map[string]int)
	}
	s.of[who]++
	return nil
}

// Give gives one back.
func (s *Shares) Give(who string) {
	if who != "" {
		s.all--
	}
	if s.of[who]--; s.of[who] == 0 {
		delete(s.of, who)
	}
}

// Questions are open at once, also of those who have sent no more than their heads. 200 people who look at a page
// with the same token need fewer.
const (
	questionsMax  = 4000
	questionsEach = 1000
)

type questions struct {
	mu sync.Mutex
	Shares
}

// enter counts a question until its context ends.
func (q *questions) enter(ctx context.Context, a asker) error {
	if a.handsOn {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if err := q.Take(a.share); err != nil {
		return err
	}
	context.AfterFunc(ctx, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.Give(a.share)
	})
	return nil
}
