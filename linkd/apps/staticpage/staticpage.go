package staticpage

import (
	"io/fs"
	"net/http"
)

// policy runs only the page's own files, and forbids every way in which text could become markup.
// The page may connect to any host, because it outlives changes of the cluster's nodes.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src http: https:; " +
	"base-uri 'none'; form-action 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

// Handler serves the directory "files" of a file system under a path that ends with a slash.
func Handler(path string, embedded fs.FS) http.Handler {
	files, _ := fs.Sub(embedded, "files") // it fails only for an invalid name
	serve := http.StripPrefix(path, http.FileServerFS(files))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			w.Header().Set("Allow", "GET, HEAD")
			http.Error(w, "only GET and HEAD are allowed", http.StatusMethodNotAllowed)
			return
		}
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Referrer-Policy", "no-referrer")
		w.Header().Set("Cache-Control", "no-cache")
		serve.ServeHTTP(w, r)
	})
}
