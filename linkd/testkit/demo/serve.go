package demo

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httputil"

	"github.com/holdline/holdline/linkd/operator/webui"
	"github.com/holdline/holdline/transport/api"
)

// handler serves the page, what it shows and does, the page of the cluster, and the simulated
// switch, see package switchsim.
func (d *Demo) handler(ctx context.Context) http.Handler {
	mux, none := http.NewServeMux(), func() []string { return nil } // this leads to every node
	mux.Handle("/", webui.Handler("demo.html", none))
	mux.Handle("GET /cluster", webui.Handler("cluster.html", none))
	mux.HandleFunc("GET /wallboard", d.openWallboard)
	mux.HandleFunc("GET /agent", d.openAgentPage)
	operators := d.operators()
	mux.Handle("/holdline.api.v1.Operator/", operators)
	mux.Handle("/holdline.api.v1.Clients/ListClients", operators)
	mux.Handle("/switch/", http.StripPrefix("/switch", d.scene.Switch.Handler()))
	mux.HandleFunc("GET /demo/look", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		_ = json.NewEncoder(w).Encode(d.current()) // fails only if the reader is gone
	})
	mux.HandleFunc("POST /demo/{what}", func(w http.ResponseWriter, r *http.Request) {
		does := d.destroy
		if r.PathValue("what") == "transfer" {
			does = func(ctx context.Context, _ string) error { return d.transfer(ctx) }
		}
		if err := does(ctx, r.PathValue("what")); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
	})
	return api.OwnPages(mux)
}

// operators leads to the operators' API of a node that answers. It keeps no connection, because that
// node may be frozen next.
func (d *Demo) operators() http.Handler {
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		err := net.ErrClosed
		for _, n := range d.responding(d.scene.Cluster.Nodes) {
			var c net.Conn
			if c, err = new(net.Dialer).DialContext(ctx, "unix", n.Socket); err == nil {
				return c, nil
			}
		}
		return nil, err
	}}
	return &httputil.ReverseProxy{Transport: transport, FlushInterval: -1, ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
		w.WriteHeader(http.StatusBadGateway) // the page asks again; who left it isn't worth a line in the terminal
	}, Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host = "http", "node"
	}}
}
