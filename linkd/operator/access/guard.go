package access

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/hashicorp/go-hclog"
	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/tokensecret"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"
)

// Replica is the node's copy of the state.
type Replica = replica.Changing

// Options of a Guard. All but Secrets and Activity are required.
type Options struct {
	NodeID  string
	Replica Replica
	Log     proposer.Log
	// Leaderless tells whether nobody leads, as far as this node knows.
	Leaderless func() bool
	// OpenToAll tells whether whoever reaches the port may do all: nothing was given to the node
	// by which it could know anybody.
	OpenToAll func() bool
	Secrets   tokensecret.Secrets
	Activity  *activity.Register
	Metrics   prometheus.Registerer
	Logger    hclog.Logger
}

// Guard stands before the operators' API of a node.
type Guard struct {
	o       Options
	refused *prometheus.CounterVec
	pace    *rate.Limiter                    // of log lines about strangers
	strange *lru.Cache[[3]string, time.Time] // when a rejection was last logged, by host, reason and token
	apart   func(func())                     // runs what nobody waits for
	open    questions
}

// New makes a Guard.
func New(o Options) (*Guard, error) {
	g := &Guard{o: o, pace: rate.NewLimiter(0.1, 20), apart: func(do func()) { go do() }, open: questions{Shares: Shares{What: "open requests", Most: questionsMax, Each: questionsEach}}, refused: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "holdline_api_refused_total", Help: "Operator API requests that were refused, by reason.",
	}, []string{"reason"})}
	g.strange, _ = lru.New[[3]string, time.Time](4096)
	if err := o.Metrics.Register(g.refused); err != nil {
		return nil, fmt.Errorf("set up metrics: %w", err)
	}
	return g, nil
}

// asker is who asks, once he is let in.
type asker struct {
	who, from string
	role      fsmpb.Role
	handsOn   bool   // another node, which has looked and noted
	token     []byte // hash of what was shown; nil: no token was needed
	share     string // see ShareOf
}

type askerKey struct{}

// Admit implements api.Admit.
func (g *Guard) Admit(ctx context.Context, q api.Question) (context.Context, error) {
	a := asker{who: "anybody", from: q.Address, role: admin}
	needs := rights[q.Method]
	switch {
	case q.Node != "":
		a.who, a.handsOn = q.Node, true
	case q.Host:
		a.who, a.from = q.User, g.o.NodeID
	case g.o.OpenToAll():
		a.share = connlimit.Host(q.Address)
	default:
		token, err := g.judge(q, needs)
		if err != nil {
			return nil, err
		}
		a.who, a.role, a.token, a.share = token.Name, token.Role, token.Hash, "token "+token.Name
	}
	if err := g.open.enter(ctx, a); err != nil {
		return nil, err
	}
	return api.WithRole(context.WithValue(ctx, askerKey{}, a), Word(a.role)), nil
}

// Why questions are refused; the reasons are values of the metric.
const (
	noTLS     = "no TLS"
	noToken   = "no token"
	unknown   = "unknown token"
	revoked   = "revoked token"
	ended     = "token ended"
	rotated   = "secret rotated"
	tooLittle = "role"
)

// TokensNotLoaded is the error text of a node that can check no token. The web UI compares its beginning.
const TokensNotLoaded = "unknown token, because this node has not loaded the cluster's state: run linkctl status on its host"

// still fails once the token counts no more by which somebody was let in.
func (g *Guard) still(a asker) error {
	if a.token == nil {
		return nil
	}
	if t, ok := g.o.Replica.View().TokenOf(a.token); !ok || !fsm.Counts(t, now()) || g.o.Secrets.Rotated(t) {
		return connect.NewError(connect.CodeUnauthenticated, fmt.Errorf("token %s is no longer valid", a.who))
	}
	return nil
}

// now is by this host's clock: the log's stands still while nobody leads.
func now() int64 { return time.Now().UnixMilli() }

// judge gives the token that was shown, if it permits what he wants.
func (g *Guard) judge(q api.Question, needs right) (*fsm.Token, error) {
	if !q.Secure {
		return nil, g.refuse(q, noTLS, "", errors.New("this port requires TLS and a token: see linkctl token create --help"))
	}
	if q.Token == nil {
		return nil, g.refuse(q, noToken, "", errors.New("remote access needs a token: run linkctl token create on a node's host, and set LINKCTL_TOKEN"))
	}
	hash := sha256.Sum256(q.Token)
	t, ok := g.o.Replica.View().TokenOf(hash[:])
	switch {
	case !ok && g.o.Replica.View().ClusterID() == "":
		return nil, g.refuse(q, unknown, "", errors.New(TokensNotLoaded))
	case !ok:
		return nil, g.refuse(q, unknown, "", errors.New("unknown token: run linkctl token create on a node's host"))
	case t.Revoked:
		return nil, g.refuse(q, revoked, t.Name, fmt.Errorf("token %s was revoked", t.Name))
	case !fsm.Counts(t, now()):
		g.o.Activity.TokenRejected(t, q.Address)
		return nil, g.refuse(q, ended, t.Name, fmt.Errorf("token %s expired at %s: an admin can renew it with linkctl token renew", t.Name, time.UnixMilli(t.EndsMs).UTC().Format(time.RFC3339)))
	case g.o.Secrets.Rotated(t):
		return nil, g.refuse(q, rotated, t.Name, fmt.Errorf("token %s was invalidated by a secret rotation: create a new one with linkctl token create", t.Name))
	case t.Application:
		return nil, g.refuse(q, tooLittle, t.Name, fmt.Errorf("token %s is for an app_listener, not for the operator API", t.Name))
	case t.Role < max(needs.role, reader):
		err := fmt.Errorf("token %s has role %s, but this request needs role %s", t.Name, Word(t.Role), Word(needs.role))
		return nil, g.refuse(q, tooLittle, t.Name, err)
	}
	return t, nil
}

// Word is a role as operators write it.
func Word(r fsmpb.Role) string { return strings.ToLower(r.String()) }

// sayAgain is how long a refusal that was said is only counted when it comes again.
const sayAgain = 10 * time.Minute

// refuse counts and says who was turned away. Who has a name stands among the actions, too.
func (g *Guard) refuse(q api.Question, reason, name string, why error) error {
	g.refused.WithLabelValues(reason).Inc()
	code := connect.CodeUnauthenticated
	if reason == tooLittle {
		code = connect.CodePermissionDenied
	}
	host := connlimit.Host(q.Address)
	if name != "" {
		host = "" // wherever it comes from: what operators did must not be pushed out by it
	}
	said, now := [3]string{host, reason, name}, time.Now()
	if last, ok := g.strange.Get(said); ok && now.Sub(last) < sayAgain {
		return connect.NewError(code, why)
	}
	g.strange.Add(said, now)
	if name == "" && !g.pace.Allow() {
		return connect.NewError(code, why)
	}
	g.o.Logger.Warn("operator request refused; repeats are only counted", "from", q.Address, "asked", q.Method, "reason", reason, "token", name)
	if name != "" {
		g.apart(func() {
			_, _ = g.note(&fsmpb.Action{Who: name, From: q.Address, What: q.Method, Outcome: "refused: " + reason}, noteLimit) // the log line is there
		})
	}
	return connect.NewError(code, why)
}
