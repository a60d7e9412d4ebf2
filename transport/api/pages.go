package api

import (
	"net/http"
	"net/netip"
	"net/url"

	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// Pages in browsers ask as linkctl does. Whoever opened one may have other sites open, too, and
// those must not do what he may: where a token is asked for they don't have it; elsewhere only
// the host's own pages are answered.

// withPages serves pages beside the API that they ask.
func withPages(api, pages http.Handler) http.Handler {
	if pages == nil {
		return api
	}
	mux := http.NewServeMux()
	mux.Handle("/"+apipbconnect.OperatorName+"/", forPages(api))
	mux.Handle("/"+apipbconnect.ConfigurationName+"/", forPages(api))
	mux.Handle("/"+apipbconnect.BackupsName+"/", forPages(api))
	mux.Handle("/"+apipbconnect.RecordsName+"/", forPages(api))
	mux.Handle("/"+apipbconnect.TrialsName+"/", forPages(api))
	mux.Handle("/"+apipbconnect.ClientsName+"/", forPages(api))
	mux.Handle("/", pages)
	return mux
}

// forPages lets the page of one node ask another one, which takes over when its own dies.
func forPages(h http.Handler) http.Handler {
	own := OwnPages(h)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		origin := r.Header.Get("Origin")
		if r.TLS == nil || origin == "" {
			own.ServeHTTP(w, r)
			return
		}
		// Over TLS nobody is answered without a token, and no browser adds one by itself.
		w.Header().Set("Access-Control-Allow-Origin", origin)
		w.Header().Set("Access-Control-Expose-Headers", roleHeader)
		w.Header().Add("Vary", "Origin")
		if r.Method == http.MethodOptions {
			w.Header().Set("Access-Control-Allow-Headers", "Authorization, Cache-Control, Content-Type")
			w.Header().Set("Access-Control-Max-Age", "600")
			w.WriteHeader(http.StatusNoContent)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// OwnPages answers no page in a browser but those that came from here. A name that isn't
// localhost is refused to them: anybody can give his own name this host's address.
func OwnPages(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		site := r.Header.Get("Sec-Fetch-Site")
		if origin, err := url.Parse(r.Header.Get("Origin")); err != nil || origin.Host != "" && origin.Host != r.Host || site == "cross-site" && r.Method != http.MethodGet {
			http.Error(w, "cross-origin requests are not allowed", http.StatusForbidden)
			return
		}
		if (site != "" || r.Header.Get("Origin") != "") && !isHere(r.Host) {
			http.Error(w, "open the web UI by the host's IP address or as localhost", http.StatusForbidden)
			return
		}
		h.ServeHTTP(w, r)
	})
}

func isHere(hostport string) bool {
	u := url.URL{Host: hostport}
	_, err := netip.ParseAddr(u.Hostname())
	return err == nil || u.Hostname() == "localhost"
}
