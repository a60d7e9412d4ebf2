package appserver

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/api"
)

const (
	tokensPath       = "/v1/tokens"
	defaultGrantLife = time.Hour
	maxDestinations  = 50               // keeps a token short enough for a URL
	keyCommitWait    = 10 * time.Second // covers a failover
	keyLagWait       = 2 * time.Second  // for a signing key that another node has already used

	// The tokens of one DN count towards their client's shares, and cannot use them up.
	streamsPerDN = 20
	dnRatePart   = 10 // a DN has this fraction of each of its client's rates
)

// delegable are the rights that a short-lived token can have.
var delegable = []string{string(auth.MayMonitor), string(auth.MayControl)}

type tokenRequest struct {
	DN           string   `json:"dn"`
	ExpiresIn    *int64   `json:"expires_in"` // seconds
	May          []string `json:"may"`
	Destinations []string `json:"destinations"`
	HistoryFrom  *string  `json:"history_from"`
}

type createdToken struct {
	Token        string   `json:"token"`
	DN           string   `json:"dn"`
	May          []string `json:"may"`
	Destinations []string `json:"destinations,omitempty"`
	HistoryFrom  string   `json:"history_from,omitempty"`
	Expires      string   `json:"expires"`
}

// createToken is POST /v1/tokens.
func (s *Server) createToken(q *request) (any, *problem) {
	b, p := readTokenRequest(q)
	if p == nil {
		p = s.narrow(q, b.DN)
	}
	if p != nil {
		return nil, p
	}
	d, p := q.delegation(b)
	if p != nil {
		return nil, p
	}
	historyFromMS, p := s.historyFrom(q, b.HistoryFrom)
	if p != nil {
		return nil, p
	}
	key, p := s.signingKey(q)
	if p != nil {
		return nil, p
	}
	now := time.Now().UnixMilli()
	g := &grant{Delegation: d, Parent: q.token.Name, Switch: q.sw, CreatedMS: now, ExpiresMS: min(now+*b.ExpiresIn*1000, q.token.EndsMs), HistoryFromMS: historyFromMS}
	return createdToken{
		Token: g.sign(key), DN: d.DN, May: d.May, Destinations: d.Destinations, HistoryFrom: appevent.Time(historyFromMS), Expires: appevent.Time(g.ExpiresMS),
	}, nil
}

// historyFrom reads the field history_from as a wall time. It returns 0 if the field is absent.
func (s *Server) historyFrom(q *request, text *string) (ms int64, p *problem) {
	if text == nil {
		return 0, nil
	}
	from, err := time.Parse(time.RFC3339, *text)
	nowMS := s.nowMS(q.v)
	switch {
	case err != nil:
		return 0, invalid("history_from %.40q must be an RFC 3339 time with an offset, such as 2026-03-01T08:00:00Z", *text)
	case from.Add(-clockSkew).UnixMilli() > nowMS:
		return 0, invalid("history_from %s is in the future: the cluster's time is %s", *text, appevent.Time(nowMS))
	}
	return max(0, min(from.UnixMilli(), nowMS)), nil
}

// readTokenRequest returns a well-formed request, with its lifetime set.
func readTokenRequest(q *request) (b tokenRequest, p *problem) {
	_, body, p := readControl(q)
	if p == nil {
		p = decode(body, &b)
	}
	if b.ExpiresIn == nil {
		b.ExpiresIn = new(int64(defaultGrantLife / time.Second))
	}
	switch longest := int64(maxGrantLife / time.Second); {
	case p != nil:
		return b, p
	case !isName(b.DN):
		return b, invalid("dn is required: the agent's DN")
	case *b.ExpiresIn < 1 || *b.ExpiresIn > longest:
		return b, invalid("expires_in must be 1 to %d seconds", longest)
	case b.May != nil && len(b.May) == 0, slices.ContainsFunc(b.May, func(r string) bool { return !slices.Contains(delegable, r) }):
		return b, invalid("may must list one or both of %q", delegable)
	case len(b.Destinations) > maxDestinations:
		return b, invalid("destinations has %d entries, and the limit is %d: use ranges or prefixes", len(b.Destinations), maxDestinations)
	}
	for _, numbers := range b.Destinations {
		if !setting.IsNumbers(numbers) {
			return b, invalid("destinations has %.70q: write a number, a range like 1000-1999, or a prefix like +4930*", numbers)
		}
	}
	return b, nil
}

// delegation returns the rights that a request names, if its client has them all.
func (q *request) delegation(b tokenRequest) (d auth.Delegation, p *problem) {
	d = auth.Delegation{DN: q.v.DeviceID(q.sw, b.DN), May: delegable, Destinations: b.Destinations}
	if b.May != nil {
		d.May = slices.DeleteFunc(slices.Clone(delegable), func(r string) bool { return !slices.Contains(b.May, r) })
	}
	limited, err := q.client.Delegate(q.v, q.sw, d)
	if err != nil {
		return d, forbidden("%s", err)
	}
	d.May = limited.Setup.May
	for _, r := range b.May {
		if !slices.Contains(d.May, r) {
			return d, forbidden("%s may not %s", q.client.Name, r)
		}
	}
	for _, numbers := range d.Destinations {
		if !q.client.HasDestination(q.v, q.sw, numbers) {
			return d, forbidden("destination %q is not within one of the destinations of %s", numbers, q.client.Name)
		}
	}
	return d, nil
}

// signingKey returns the private key of a request's token. On its first use it replicates the public one.
func (s *Server) signingKey(q *request) (ed25519.PrivateKey, *problem) {
	parent, _ := api.ParseToken(credentialOf(q.Request)) // it was admitted
	if q.token.SigningKey != nil {
		return privateKey(parent.Secret, q.token.SigningKey.Salt), nil
	}
	key := &fsmpb.SigningKey{Salt: make([]byte, sha256.Size)}
	_, _ = rand.Read(key.Salt) // it never fails
	key.PublicKey = privateKey(parent.Secret, key.Salt).Public().(ed25519.PublicKey)
	ctx, cancel := context.WithTimeout(q.Context(), keyCommitWait)
	defer cancel()
	put := &fsmpb.PutToken{Token: &fsm.Token{Name: q.token.Name, Hash: q.token.Hash, SigningKey: key}}
	if _, err := s.d.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutToken{PutToken: put}}); err != nil {
		return nil, unavailable("the signing key of token %s is not committed (%v): repeat the request", q.token.Name, err)
	}
	stored := s.awaitSigningKey(ctx, q, q.token.Name) // another request's key may have come first
	if stored.GetSigningKey() == nil || !bytes.Equal(stored.Hash, q.token.Hash) {
		return nil, unavailable("node %s is behind the others: repeat the request", s.d.Node)
	}
	return privateKey(parent.Secret, stored.SigningKey.Salt), nil
}

// awaitSigningKey advances a request's view while a token lacks its key, and returns the token or nil.
func (s *Server) awaitSigningKey(ctx context.Context, q *request, name string) (t *fsm.Token) {
	_, _ = replica.WaitFor(ctx, s.d.Replica, func(v *fsm.State) bool {
		q.v = v
		t, _ = v.Token(name)
		return !t.GetApplication() || t.SigningKey != nil
	})
	return t
}

// findGrant authenticates a request by a short-lived token without its prefix.
func (s *Server) findGrant(q *request, text string) *problem {
	g, signedBy, ok := parseGrant(text)
	if !ok {
		return unauthorised("unknown token")
	}
	ctx, cancel := context.WithTimeout(q.Context(), keyLagWait)
	defer cancel()
	switch parent := s.awaitSigningKey(ctx, q, g.Parent); {
	case !signedBy(parent.GetSigningKey()):
		return unauthorised("unknown token")
	case !s.valid(parent):
		return unauthorised("the token that created this token is invalid: %s", s.rejectToken(q, parent).Detail)
	case !g.current():
		q.token = parent
		return unauthorised("the token for DN %s is valid from %s to %s: create a new one with POST %s", g.DN, appevent.Time(g.CreatedMS), appevent.Time(g.ExpiresMS), tokensPath)
	case !auth.ListsSwitch(s.o.Served(), g.Switch):
		return forbidden("the token is for switch %s, and this listener serves %s", g.Switch, strings.Join(s.o.Served(), ", "))
	default:
		q.token, q.grant, q.sw = parent, g, g.Switch
		return nil
	}
}

// recognise returns a request's client in a state. That of a short-lived token is its parent's, limited
// to the grant, and its user may be at any address.
func (s *Server) recognise(v *fsm.State, q *request) (auth.Client, *problem) {
	if q.grant == nil {
		return auth.Recognise(v, s.known, q.peer), nil
	}
	owner := auth.OwnerOfToken(v, s.known, q.grant.Parent)
	if owner.Setup == nil {
		return owner, forbidden("no client block lists token %s, which created this token", q.grant.Parent)
	}
	c, err := owner.Delegate(v, q.sw, q.grant.Delegation)
	if err != nil {
		return c, forbidden("the token exceeds the rights of its client: %s", err)
	}
	return c, nil
}

// ownKey returns an idempotency key that no other DN's token, and not the client itself, can name.
func (q *request) ownKey(key string) string {
	if q.grant == nil {
		return key
	}
	return fmt.Sprintf("\tdn %x", sha256.Sum256([]byte(q.grant.device()+"\t"+key)))
}

// limitDN charges the DN of a request's short-lived token for n of a rate of its client.
func (s *Server) limitDN(q *request, of rateKind, perSecond, burst, n int) *problem {
	if q.grant == nil {
		return nil
	}
	perSecond, burst = max(1, perSecond/dnRatePart), max(1, burst/dnRatePart)
	if s.limiter(rated{q.share() + "\t" + q.grant.device(), of}, perSecond, burst).AllowN(time.Now(), min(n, burst)) {
		return nil
	}
	return fail(http.StatusTooManyRequests, "too_many_requests", "rate limit exceeded: the tokens of one DN have 1/%d of their client's requests_per_second and data_per_second", dnRatePart)
}

// limitDNStreams returns the problem if the DN of a request's short-lived token has all its streams.
// The caller holds s.mu.
func (s *Server) limitDNStreams(q *request) *problem {
	if q.grant == nil {
		return nil
	}
	open := 0
	for _, t := range s.streams[q.share()] {
		if g := t.q.grant; g != nil && g.device() == q.grant.device() {
			open++
		}
	}
	if open < streamsPerDN {
		return nil
	}
	return fail(http.StatusTooManyRequests, "too_many_streams", "too many event streams: the tokens of one DN may have %d on this listener", streamsPerDN)
}
