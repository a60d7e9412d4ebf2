package appserver

import (
	"crypto/sha256"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// request is an admitted request.
type request struct {
	*http.Request
	v *fsm.State
	// permitted are the switches that its client may use here, and scope those that it is about.
	permitted, scope []string
	sw               string         // the first of scope
	journal          *fsmpb.Journal // of sw
	peer             auth.Peer
	secret           []byte     // the part of a control request that stays out of the Raft log
	token            *fsm.Token // nil: it has none; for a short-lived token, its parent
	grant            *grant     // nil: it has no short-lived token
	client           auth.Client
}

// admit authenticates a request, and checks the right that its method needs. It returns the request if its
// client is authorised, even with a problem.
func (s *Server) admit(w http.ResponseWriter, r *http.Request) (*request, *problem) {
	q := &request{Request: r, v: s.d.Replica.View(), sw: s.o.Switch, peer: auth.Peer{Listener: s.o.Name, Switch: s.o.Switch}}
	if from, err := netip.ParseAddrPort(r.RemoteAddr); err == nil {
		q.peer.Address = from.Addr().Unmap()
	}
	if r.TLS != nil && len(r.TLS.PeerCertificates) > 0 {
		q.peer.Certificates = tlsfiles.Names(r.TLS.PeerCertificates[0])
	}
	credential := credentialOf(r)
	if credential != "" {
		w.Header().Set("Access-Control-Allow-Origin", "*")
		w.Header().Set("Access-Control-Expose-Headers", "Retry-After, "+cursorHeader)
	}
	if p := s.serving(q.v); p != nil { // an old state may not know the client
		closeAfterResponse(w)
		return nil, p
	}
	if p := s.authorise(q, credential); p != nil {
		s.d.Activity.Rejected(s.listedAs(q), r.RemoteAddr, p.Detail)
		if s.d.Notices.Due(r.RemoteAddr, p.Code) {
			s.log.Warn("application rejected; repeats are only counted", "peer", r.RemoteAddr, "reason", p.Detail)
		}
		return nil, p
	}
	c, _ := q.Context().Value(connKey{}).(net.Conn)
	if !s.connections.assign(c, q.share()) {
		closeAfterResponse(w)
		return q, fail(http.StatusTooManyRequests, "too_many_requests", "too many connections: a client may have %d on this listener", s.connections.each)
	}
	if !q.client.Stranger {
		connlimit.Keep(c)
	}
	return q, s.narrow(q, dnsInURL(r)...)
}

// serving returns the reason why this node cannot serve, or nil.
func (s *Server) serving(v *fsm.State) *problem {
	node, _ := v.Node(s.d.Node)
	switch {
	case !s.d.Live():
		return unavailable("node %s is partitioned or starting: try another node", s.d.Node)
	case node.GetDrained():
		return unavailable("node %s is drained: try another node", s.d.Node)
	case s.o.Switches == nil:
		return s.servingSwitch(v, s.o.Switch)
	}
	return nil
}

// servingSwitch returns the reason why this node cannot serve a switch, or nil.
func (s *Server) servingSwitch(v *fsm.State, sw string) *problem {
	if _, ok := v.Switch(sw); !ok {
		return unavailable("the cluster has no switch %s: add it with linkctl apply", sw)
	}
	if _, ok := v.Journal(sw); !ok {
		return unavailable("node %s is starting: try again", s.d.Node)
	}
	return nil
}

// credentialOf returns a request's token. A browser's EventSource cannot set a header, so a stream
// may have it in its URL.
func credentialOf(r *http.Request) string {
	if header := r.Header.Get("Authorization"); header != "" {
		if scheme, token, _ := strings.Cut(header, " "); strings.EqualFold(scheme, "Bearer") && token != "" {
			return token
		}
		return header
	}
	if r.Pattern == "/v1/events" {
		return r.URL.Query().Get("access_token")
	}
	return ""
}

// neededRight is the right that a request needs.
func neededRight(r *http.Request) auth.Right {
	switch {
	case strings.HasPrefix(r.Pattern, archivePath):
		return auth.MayArchive
	case r.Method == http.MethodGet:
		return auth.MayMonitor
	case r.Pattern == tokensPath:
		return auth.MayDelegate
	case r.Pattern == listenPath:
		return auth.MayListen
	case r.Pattern == pauseRecordingPath, r.Pattern == resumeRecordingPath:
		return auth.MayRecord
	}
	return auth.MayControl
}

func (s *Server) authorise(q *request, credential string) (p *problem) {
	right := neededRight(q.Request)
	switch {
	case credential != "":
		if p := s.findToken(q, credential); p != nil {
			return p
		}
	case right == auth.MayControl, right == auth.MayListen, right == auth.MayRecord:
		return unauthorised("call control needs a token: create one with linkctl token create --role application")
	case right == auth.MayDelegate:
		return unauthorised("creating a token needs a token from linkctl token create --role application")
	case right == auth.MayArchive:
		return unauthorised("an archive needs a token: create one with linkctl client add --token --may archive NAME")
	case s.mayBeFromPage(q.Request):
		return unauthorised("a request from a web page, or to a host name that is not in host_names, needs a token")
	}
	switch q.client, p = s.recognise(q.v, q); {
	case p != nil:
		return p
	case q.grant != nil && right == auth.MayDelegate:
		return forbidden("a short-lived token cannot create tokens")
	case q.token != nil && q.client.Setup == nil:
		return forbidden("no client block admits token %s from %s: list it in a client's tokens, and run linkctl apply", q.token.Name, q.peer)
	case q.client.Stranger && s.o.Strangers != clients.ServeStrangers:
		return unauthorised("unknown client %s: send a token, or add its address to a client block", q.peer)
	}
	if p := s.findScope(q); p != nil {
		return p
	}
	if refusal := q.client.May(q.v, q.sw, right); refusal != nil {
		return forbidden("%s", refusal.Text)
	}
	return nil
}

func (s *Server) findToken(q *request, credential string) *problem {
	if text, ok := strings.CutPrefix(strings.TrimSpace(credential), grantPrefix); ok {
		return s.findGrant(q, text)
	}
	token, err := api.ParseToken(credential)
	if err != nil {
		return unauthorised("send \"Authorization: Bearer\" with a token from linkctl token create --role application")
	}
	hash := sha256.Sum256(token.Secret)
	t, ok := q.v.TokenOf(hash[:])
	switch {
	case !ok:
		return unauthorised("unknown token")
	case !t.Application:
		return unauthorised("token %s is an operator token: create one with --role application", t.Name)
	case !s.valid(t):
		return s.rejectToken(q, t)
	}
	q.token, q.peer.Token = t, t.Name
	return nil
}

func (s *Server) valid(t *fsm.Token) bool {
	return fsm.Counts(t, time.Now().UnixMilli()) && !s.d.Secrets.Rotated(t)
}

// mayBeFromPage reports whether a web page may have made its visitor's browser send a request, with
// the visitor's address or certificate. A page on another origin marks it, but over plain HTTP only the
// browser's other headers may show. A page whose own name was rebound to this node is of the same
// origin, but the Host header has that name, for which TLS would have failed.
func (s *Server) mayBeFromPage(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); r.Header.Get("Origin") != "" || site != "none" && (site != "" || fromBrowser(r.Header)) {
		return true
	}
	host := r.Host
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	_, err := netip.ParseAddr(strings.Trim(host, "[]"))
	named := func(name string) bool { return strings.EqualFold(name, host) }
	return r.TLS == nil && err != nil && !named("localhost") && !slices.ContainsFunc(s.o.HostNames, named)
}

// fromBrowser looks for headers that a page cannot remove. PowerShell also calls itself Mozilla.
func fromBrowser(h http.Header) bool {
	agent := h.Get("User-Agent")
	return h.Get("Referer") != "" || strings.HasPrefix(agent, "Mozilla/") && (strings.Contains(agent, "Gecko") || h["Accept-Language"] != nil)
}

// share is the name under which limits count a request's client.
func (q *request) share() string {
	if q.client.Stranger {
		return connlimit.Host(q.RemoteAddr)
	}
	return q.client.Identity
}
