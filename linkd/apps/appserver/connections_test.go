package appserver

import (
	"crypto/tls"
	"net/http"
	"net/http/httptrace"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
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

// advertise gives a node a listener.
func (r *rig) advertise(node, url string) {
	put := &fsmpb.PutNode{Node: &fsmpb.Node{Id: node, Level: fsm.MaxLevel}}
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: put}})
	listeners := &fsmpb.Subscriptions{Node: node, Items: []*fsmpb.Subscription{{Switch: "pbx", Url: url}}}
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: listeners}})
}

func TestHTTP2_StreamThroughALoadBalancerClosesTheConnection(t *testing.T) {
	// All requests go to https://10.0.0.1.
	for name, c := range map[string]struct {
		own, other string
		wantReused bool
	}{
		"the node's own URL":         {"https://10.0.0.1", "https://10.0.0.2", true},
		"the same with its port":     {"https://10.0.0.1:443", "https://10.0.0.1:8480", true},
		"the only listener":          {"https://n1.example", "", true},
		"a URL of both nodes":        {"https://10.0.0.1", "https://10.0.0.1", false},
		"a URL of no node":           {"https://n1.example", "https://n2.example", false},
		"another port of the node":   {"https://10.0.0.1:8480", "https://10.0.0.2:8480", false},
		"another scheme of the node": {"http://10.0.0.1", "https://10.0.0.2", false},
	} {
		t.Run(name, func(t *testing.T) {
			withHTTP2(t, func(r *rig) {
				r.advertise("n1", c.own)
				r.advertise("n2", c.other)
				r.stream("")
				if got := r.reusesConnection(); got != c.wantReused {
					t.Errorf("the stream's connection was reused: %t, want %t", got, c.wantReused)
				}
			})
		})
	}
}
