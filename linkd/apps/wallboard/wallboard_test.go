package wallboard

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func request(method, name string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	Handler().ServeHTTP(w, httptest.NewRequest(method, Path+name, nil))
	return w
}

func TestPageLoadsExactlyTheEmbeddedFiles(t *testing.T) {
	reference := regexp.MustCompile(`(?:src="|href="|from "\./)([^"]+)"`)
	loaded := map[string]bool{"": true}
	for pending := []string{""}; len(pending) > 0; pending = pending[1:] {
		w := request(http.MethodGet, pending[0])
		if w.Code != http.StatusOK || !strings.Contains(w.Header().Get("Content-Security-Policy"), "require-trusted-types-for 'script'") {
			t.Errorf("%q: status %d with headers %v", pending[0], w.Code, w.Header())
		}
		for _, m := range reference.FindAllStringSubmatch(w.Body.String(), -1) {
			if !loaded[m[1]] {
				loaded[m[1]], pending = true, append(pending, m[1])
			}
		}
	}
	if files, _ := embedded.ReadDir("files"); len(files) != len(loaded) {
		t.Errorf("the page loads %v, and %d files are embedded", loaded, len(files))
	}
}
