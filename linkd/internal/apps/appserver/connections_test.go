package appserver

import (
	"crypto/tls"
	"net/http"
	"net/http/httptrace"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/internal/apps/appevent"
	"github.com/holdline/holdline/linkd/internal/testkit/fixture"
)

// withHTTP2 runs a test whose requests share connections, as those of a browser's tabs do.
func withHTTP2(t *testing.T, test func(*rig)) {
	cert, key := fixture.Certificate(t, "10.0.0.1")
	secure := func(o *Options) { o.TLS = &clients.TLS{Cert: cert, Key: key} }
	inBubbleWith(t, secure, func(r *rig) {
		transport := r.http.Transport.(*http.Transport)
		transport.DisableKeepAlives = false
		transport.ForceAttemptHTTP2 = true
		transport.TLSClientConfig = &tls.Config{InsecureSkipVerify: true} // the certificate is self-signed
		r.base = "https://10.0.0.1"
		test(r)
	})
}

// reusesConnection sends a request, and reports whether an open connection carried it.
func (r *rig) reusesConnection() (reused bool) {
	synctest.Wait()
	trace := &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { reused = c.Reused }}
	ctx := httptrace.WithClientTrace(r.t.Context(), trace)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.base+"/v1/calls", nil)
	if err != nil {
		r.t.Fatal(err)
	}
	res, err := r.http.Do(req)
	if err != nil {
		r.t.Fatal(err)
	}
	res.Body.Close()
	return reused
}

func TestHTTP2_StreamsShareTheirConnection(t *testing.T) {
	withHTTP2(t, func(r *rig) {
		first := r.stream("")
		if !r.reusesConnection() {
			t.Error("a request after a new stream needed another connection")
		}
		r.stream("?after=" + first.events[0].ID)
		if !r.reusesConnection() {
			t.Error("a request after a resumed stream needed another connection")
		}
	})
}

func TestHTTP2_NodeThatCannotServeClosesTheConnection(t *testing.T) {
	for name, attempt := range map[string]func(*rig){
		"request to a partitioned node": func(r *rig) {
			r.cutOff.Store(true)
			r.do("GET /v1/nodes")
		},
		"EventSource on a partitioned node": func(r *rig) {
			r.cutOff.Store(true)
			r.stream("", "Accept: "+eventStream)
		},
		"stream ahead of the node": func(r *rig) {
			at, _ := appevent.ParseCursor(r.stream("").events[0].ID)
			at.Number++
			r.stream("?after=" + at.String())
		},
	} {
		t.Run(name, func(t *testing.T) {
			withHTTP2(t, func(r *rig) {
				attempt(r)
				if r.reusesConnection() {
					t.Error("the next request stayed on the connection, so a load balancer could not choose another node")
				}
			})
		})
	}
}
