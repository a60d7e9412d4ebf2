package xsiface

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const maxRequestBody = 1 << 20

// An xsp is one HTTP server that clients connect to. A channel lives in the XSP that opened it; everything else is the same
// in all of them.
type xsp struct {
	detached time.Time // until when it lacks the application servers
	*host.Port
	f      *Face
	server *http.Server

	// Guarded by the switch's lock.
	conns  map[net.Conn]bool
	frozen chan struct{} // while it hangs; closed once it goes on
	thaw   *model.Timer
}

type connKey struct{}

func newXSP(f *Face, number int, l net.Listener) *xsp {
	x := &xsp{f: f, conns: map[net.Conn]bool{}}
	x.server = &http.Server{
		Handler: x, ReadHeaderTimeout: 10 * time.Second, MaxHeaderBytes: 64 << 10,
		ErrorLog:    f.s.Logger.StandardLogger(&hclog.StandardLoggerOptions{}),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
		ConnState:   x.track,
	}
	x.Port = f.s.NewPort(number, l, f.opt.Relisten, func(l net.Listener) { _ = x.server.Serve(l) }) // it ends with the listener
	return x
}

func (x *xsp) track(c net.Conn, s http.ConnState) {
	x.f.s.Look(func() {
		switch s {
		case http.StateNew:
			x.conns[c] = true
		case http.StateClosed, http.StateHijacked:
			delete(x.conns, c)
		}
	})
}

// dropAll cuts all connections; channels die with them.
func (x *xsp) dropAll() {
	for c := range x.conns {
		host.Reset(c)
	}
	for _, c := range x.f.channels.of(host.Fault{Link: x.Number}) {
		x.f.channels.close(c)
	}
}

// freeze lets the XSP hang, for a time or with 0 for good: it accepts and reads, but answers and sends nothing.
func (x *xsp) freeze(d time.Duration) {
	if x.frozen == nil {
		x.frozen = make(chan struct{})
	}
	x.thaw.Stop()
	if d > 0 {
		x.thaw = x.f.s.Model.After(d, x.unfreeze)
	}
}

func (x *xsp) unfreeze() {
	x.thaw.Stop()
	if x.frozen != nil {
		close(x.frozen)
		x.frozen = nil
	}
}

// waits holds back whoever wants to write while the XSP hangs. It reports false once the client is gone.
func (x *xsp) waits(ctx context.Context) bool {
	var frozen chan struct{}
	x.f.s.Look(func() { frozen = x.frozen })
	if frozen == nil {
		return true
	}
	select {
	case <-frozen:
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// violated keeps what a client sent against the interface.
func (x *xsp) violated(what, reason string) {
	x.f.s.Violate(host.Violation{Link: x.Number, Reason: reason, Bytes: what})
}

// ServeHTTP answers one request.
func (x *xsp) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !x.f.s.Begin() {
		return
	}
	defer x.f.s.Work.Done()
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequestBody))
	if err != nil {
		return
	}
	if !x.waits(r.Context()) {
		panic(http.ErrAbortHandler)
	}
	var reply reply
	x.f.s.Locked(func() { reply = x.answer(r, body) })
	if reply.delay > 0 {
		select {
		case <-x.f.s.Clock.After(reply.delay):
		case <-r.Context().Done():
		}
	}
	for name, value := range reply.header {
		w.Header().Set(name, value)
	}
	if reply.body != "" {
		w.Header().Set("Content-Type", "application/xml; charset=UTF-8")
	}
	w.WriteHeader(reply.status)
	io.WriteString(w, reply.body)
	if reply.channel != nil {
		x.stream(w, r, reply.channel)
	}
}

// stream writes a channel's documents until one side ends it.
func (x *xsp) stream(w http.ResponseWriter, r *http.Request, c *channel) {
	defer x.f.s.Locked(func() { x.f.channels.close(c) })
	flusher := http.NewResponseController(w)
	rng := x.f.s.Rand(uint64(len(c.id)))
	_ = flusher.Flush() // if the client is gone, its context says so
	for {
		select {
		case text, ok := <-c.out:
			if !ok || !x.waits(r.Context()) {
				return
			}
			for _, piece := range x.pieces(rng, text, c.out) {
				if _, err := io.WriteString(w, piece); err != nil {
					return
				}
				if err := flusher.Flush(); err != nil {
					return
				}
			}
		case <-r.Context().Done():
			return
		}
	}
}

// pieces cuts what is to be sent into chunks. When they are cut anywhere, what waits in the queue shares them.
func (x *xsp) pieces(rng *rand.Rand, text string, more <-chan string) []string {
	var cut host.Cut
	x.f.s.Look(func() { cut = x.f.opt.Cut })
	if cut == host.CutWhole {
		return []string{text}
	}
	for range 4 {
		select {
		case next := <-more: // "" once it is closed, and the loop outside sees that
			text += next
		default:
		}
	}
	var pieces []string
	for len(text) > 0 {
		n := min(1+rng.IntN(700), len(text))
		pieces = append(pieces, text[:n])
		text = text[n:]
	}
	return pieces
}
