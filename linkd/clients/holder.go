package clients

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"google.golang.org/protobuf/proto"
)

// A second connection of one name may be a client that has reconnected, or another T-Server on the same
// host. So it takes a free session. If all are held, it challenges their holders: a live client keeps its
// session, and the new one gets its own. The state machine decides (fsm/internal/clients/sessions).

// The waits for a challenged holder. A T-Server that starts hundreds of monitors on a busy host may take over
// a second to respond, and must not lose its session for that.
const (
	challengeLimit = 3 * time.Second
	exitedLimit    = 100 * time.Millisecond // if its node's Raft port is refused
	// excludedEvery is how often the holder's node is checked for silence.
	excludedEvery = 50 * time.Millisecond
)

// Manner is how a client treats others of its name and seat that hold a session.
type Manner int

// The manners.
const (
	Ask   Manner = iota // live holders keep their sessions, and the client gets a new one
	Take                // the holders are this client's abandoned connections, and lose the session
	Yield               // live holders keep their sessions, and the client gets ErrHeld
)

// ErrHeld is the error for a client with Yield whose session is held.
var ErrHeld = errors.New("another connection holds the client's session")

// Nodes is what is known of the other nodes' processes.
type Nodes interface {
	// Ended reports, without a probe, whether a node's process is known to have exited.
	Ended(id string) bool
	// Vital probes it.
	Vital(ctx context.Context, id string) crash.Vital
}

// Dismissals has the connections that their nodes have closed without a commit of their final positions. A
// nonce names a connection.
type Dismissals interface {
	// Dismiss adds one of this node's.
	Dismiss(nonce string)
	// Dismissed reports whether a node says that it has added one.
	Dismissed(ctx context.Context, node, nonce string) bool
}

// awaitRegistration waits until the Raft log has this process's registration, which frees the previous
// process's sessions. It also waits until the cluster has the calls of a returning island.
func (l *Listener) awaitRegistration(ctx context.Context) error {
	if l.d.Boot == "" {
		return nil
	}
	_, err := replica.WaitFor(ctx, l.d.Replica, func(v *fsm.State) bool {
		n, ok := v.Node(l.d.Node)
		return ok && n.BootId == l.d.Boot && !v.Arriving(l.place.Switch)
	})
	return err
}

// claim finds or makes this connection's session. It gives up waiting for other holders when
// conn ends: the client may be back on another connection, and must find its session free.
func (l *Listener) claim(ctx, conn context.Context, open *fsmpb.OpenSession, others Manner) (id uint64, err error) {
	if err := l.awaitRegistration(ctx); err != nil {
		return 0, err
	}
	v := l.d.Replica.View()
	if s, ok := v.Session(open.Resume); ok && s.Attachment != 0 && open.Attach != nil {
		l.replace(open, s, l.endOf(conn, s))
	}
	for _, s := range fsm.Holders(v, open) {
		if l.d.Nodes.Ended(s.Node) {
			l.replace(open, s, nodeLost)
		} else if others == Take {
			l.replace(open, s, l.endOf(conn, s))
		}
	}
	probed := make(map[uint64]bool)
	for {
		r, err := l.d.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: proto.CloneOf(open)}})
		var refusal *fsm.Refusal
		if !errors.As(err, &refusal) || !refusal.Held() {
			return r.ID, err
		}
		open.Since = r.ID
		if err := cmp.Or(l.awaitHolders(conn, open, probed), context.Cause(conn)); err != nil {
			return 0, err
		}
		if others == Yield { // also to holders that have attached meanwhile
			open.Since = 0
			if len(fsm.Holders(l.d.Replica.View(), open)) > 0 {
				return 0, ErrHeld
			}
		}
	}
}

// holderEnd is how a connection has ended that still holds its session in the Raft log.
type holderEnd int

const (
	abandoned holderEnd = iota // by its client, which may have left events unread
	nodeLost                   // with a reset or in silence, so the client may have missed its last events
	dismissed                  // by its node, in order
)

// replace has a client take a session from its holder. The end decides whether a client without probes
// receives a report.
func (l *Listener) replace(open *fsmpb.OpenSession, s *fsm.Session, end holderEnd) {
	open.Gone = append(open.Gone, s.Attachment)
	if end != abandoned {
		open.NodeLost = append(open.NodeLost, s.Attachment)
	}
	if end == dismissed && l.d.Replica.View().Level() >= fsm.LevelRecentEvents {
		open.Dismissed = append(open.Dismissed, s.Attachment)
	}
}

// endOf finds out how a session's connection has ended. Its node is lost if it is dead, excluded from the cluster,
// or silent, as a dead host is. Silence counts only after the probe's own timeout, which allows for a distant node,
// and only where it cannot make a CSTA client skip unconfirmed events.
func (l *Listener) endOf(ctx context.Context, s *fsm.Session) holderEnd {
	if s.NeedsConfirmation { // its replay is the same either way
		return abandoned
	}
	brief, cancel := context.WithTimeout(ctx, exitedLimit)
	defer cancel()
	end := abandoned
	switch {
	case l.d.Excluded != nil && l.d.Excluded(brief, s.Node):
		return nodeLost
	case l.d.Nodes.Vital(ctx, s.Node) != crash.Alive:
		end = nodeLost
	case l.endedService(ctx, s):
		end = dismissed
	}
	if ctx.Err() != nil { // The probes were cut short, and prove nothing.
		return abandoned
	}
	return end
}

// endedService reports whether a session's node says that it has stopped serving all clients, or this one.
func (l *Listener) endedService(ctx context.Context, s *fsm.Session) bool {
	if l.d.Offline != nil && l.d.Offline(ctx, s.Node) {
		return true
	}
	return l.d.Dismissals != nil && l.d.Dismissals.Dismissed(ctx, s.Node, s.Nonce)
}

// freeEvery is how often Freed checks the holders.
const freeEvery = 250 * time.Millisecond

// Freed has the loop call f once no connection holds a session of the client's name and seat.
func (s *Session) Freed(f func()) {
	c, open := s.c, s.openCommand()
	held := func(o *fsm.Session) bool { return !c.l.nodeExited(c.tasks.ctx, o.Node) }
	c.tasks.running.Go(func() {
		tick := time.NewTicker(freeEvery)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
			case <-c.tasks.ctx.Done():
				return
			}
			if !slices.ContainsFunc(fsm.Holders(c.View(), open), held) {
				break
			}
		}
		c.tasks.deliver(f)
	})
}

// nodeExited reports whether a node's process has exited. All connections share one probe per freeEvery.
func (l *Listener) nodeExited(ctx context.Context, node string) bool {
	l.probing.Lock()
	defer l.probing.Unlock()
	known, ok := l.vital[node]
	if !ok || time.Since(known.at) >= freeEvery {
		known = vital{l.d.Nodes.Vital(ctx, node) == crash.Ended, time.Now()}
		l.vital[node] = known
	}
	return known.ended
}

// vital is the result of a node's last probe.
type vital struct {
	ended bool
	at    time.Time
}

// awaitHolders waits for the challenged holders, and has open replace those that do not respond in time. It
// returns early for a holder that has attached meanwhile, so that the next proposal challenges it. probed
// limits that to once per attachment, because this node's state may lag.
func (l *Listener) awaitHolders(ctx context.Context, open *fsmpb.OpenSession, probed map[uint64]bool) error {
	limit, cancel := l.d.Pressure.withTimeout(context.WithoutCancel(ctx), challengeLimit)
	defer cancel()
	soon, look := time.After(exitedLimit), time.After(0)
	for {
		changed, v := l.d.Replica.Changed(), l.d.Replica.View()
		held := fsm.Holders(v, open)
		if v.Index() >= open.Since {
			done := len(held) == 0
			for _, s := range held {
				if v.NeedsProbe(s) && !probed[s.Attachment] {
					done, probed[s.Attachment] = true, true
				}
			}
			if done {
				return nil
			}
		}
		timedOut := false
		select {
		case <-changed:
			continue
		case <-soon:
			if slices.ContainsFunc(held, func(s *fsm.Session) bool { return l.d.Nodes.Vital(ctx, s.Node) != crash.Ended }) {
				continue
			}
		case <-look: // an excluded node cannot respond for its clients
			if l.d.Excluded == nil || v.Index() < open.Since || slices.ContainsFunc(held, func(s *fsm.Session) bool { return !l.d.Excluded(ctx, s.Node) }) {
				look = time.After(excludedEvery)
				continue
			}
		case <-limit.Done():
			timedOut = true
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		for _, s := range held {
			end := nodeLost
			if timedOut {
				end = l.endOf(ctx, s)
			}
			l.replace(open, s, end)
		}
		return nil
	}
}

// takeChallenge reports whether the attachment has been challenged since the last call.
func (s *Session) takeChallenge(v *fsm.State) bool {
	if !s.attachment.IsBound() || v.Asked() <= s.lastChallenge {
		return false
	}
	s.lastChallenge = v.Asked()
	own, ok := v.Session(s.ID)
	// Asked equals Answered if one entry has both the attachment and its challenge.
	return ok && own.Attachment == s.attachment.Number && own.Asked >= own.Answered
}

// commitAlive responds to a challenge through the Raft log.
func (s *Session) commitAlive() {
	c, id := s.c, s.ID
	alive := &fsmpb.SessionProgress{Items: []*fsmpb.SessionProgress_Item{{Session: id, Attachment: s.attachment.Number, Answered: true}}}
	c.Task(challengeLimit, func(ctx context.Context) func() {
		if _, err := c.l.d.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_SessionProgress{SessionProgress: alive}}); err != nil {
			c.Log.Debug("session heartbeat not committed", "session", id, "error", err)
		}
		return func() {}
	})
}
