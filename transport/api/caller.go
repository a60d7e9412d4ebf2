package api

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"strings"
	"time"

	"connectrpc.com/connect"
)

// Caller is who asks, as far as his way to the node tells.
type Caller struct {
	Host    bool   // he is on the node's own host, and came through its socket
	User    string // his name there; empty: it isn't known
	Node    string // he is another node of the cluster
	Secure  bool   // nobody on the way can read or change what is said
	Address string
}

// Question is what somebody wants, before anything of it is read but its head.
type Question struct {
	Caller
	Method string // of the Operator service
	Token  []byte // the secret part of what he showed; nil: nothing
}

// Admit says why a question isn't answered, or adds to its context what the service is to
// know of whoever asks.
type Admit func(ctx context.Context, q Question) (context.Context, error)

// roleHeader tells whoever is answered by which role he was let in: a page has buttons for what
// he may do.
const roleHeader = "Holdline-Role"

type roleKey struct{}

// WithRole notes the role by which Admit lets somebody in.
func WithRole(ctx context.Context, role string) context.Context {
	return context.WithValue(ctx, roleKey{}, role)
}

// known is a connection whose way tells who is at its other end.
type known interface{ caller() Caller }

type callerKey struct{}

// FromNode tells whether another node hands on what it was asked.
func FromNode(ctx context.Context) bool {
	who, _ := ctx.Value(callerKey{}).(Caller)
	return who.Node != ""
}

func noteCaller(ctx context.Context, c net.Conn) context.Context {
	who := Caller{Address: c.RemoteAddr().String()}
	switch c := c.(type) {
	case known:
		who = c.caller()
	case *tls.Conn:
		who.Secure = true
	}
	return context.WithValue(ctx, callerKey{}, who)
}

// guard asks admit before h sees a question. Whoever isn't let in costs no more than the
// head of his request.
func guard(h http.Handler, admit Admit) http.Handler {
	if admit == nil {
		return h
	}
	refusal := connect.NewErrorWriter()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who, _ := r.Context().Value(callerKey{}).(Caller)
		q := Question{Caller: who, Method: r.URL.Path[strings.LastIndexByte(r.URL.Path, '/')+1:]}
		q.Token = bearerSecret(r.Header.Get("Authorization"))
		ctx, err := admit(r.Context(), q)
		if err != nil {
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(time.Second)) // the rest of it is nobody's
			_ = refusal.Write(w, r, err)                                                   // fails if the asker is gone
			return
		}
		if role, ok := ctx.Value(roleKey{}).(string); ok {
			w.Header().Set(roleHeader, role)
		}
		h.ServeHTTP(w, r.WithContext(ctx))
	})
}
