package webui

import (
	"embed"
	"io/fs"
	"net/http"
	"strings"
)

//go:embed files
var embedded embed.FS

// policy lets a browser run the page's own files and nothing else, and ask nobody but the nodes.
// Text never becomes markup, whoever wrote it: trusted types forbid the ways in which it could.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; " +
	"frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'; connect-src 'self'"

// Handler serves one of the pages, cluster.html or demo.html, and what they need under /page/.
// nodes are the operators' APIs, host:port, that the page may turn to when its own node dies.
func Handler(first string, nodes func() []string) http.Handler {
	files, _ := fs.Sub(embedded, "files") // it is there, or this wouldn't compile
	assets := http.StripPrefix("/page/", http.FileServerFS(files))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		var may strings.Builder
		may.WriteString(policy)
		for _, n := range nodes() {
			may.WriteString(" https://" + n)
		}
		h.Set("Content-Security-Policy", may.String())
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			http.Error(w, "only GET and HEAD are allowed", http.StatusMethodNotAllowed)
			return
		}
		if r.URL.Path == "/" || r.URL.Path == "/cluster" {
			http.ServeFileFS(w, r, files, first)
			return
		}
		assets.ServeHTTP(w, r)
	})
}
