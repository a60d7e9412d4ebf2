package staticpage

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"
)

func TestOnlyThePagesFilesAreServed(t *testing.T) {
	handler := Handler("/page/", fstest.MapFS{"files/index.html": {}, "source.go": {}})
	for request, want := range map[string]int{
		"GET /page/": http.StatusOK, "POST /page/": http.StatusMethodNotAllowed, "GET /page/source.go": http.StatusNotFound,
	} {
		method, path, _ := strings.Cut(request, " ")
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest(method, path, nil))
		if w.Code != want || want == http.StatusOK && w.Header().Get("Content-Security-Policy") != policy {
			t.Errorf("%s: status %d with headers %v", request, w.Code, w.Header())
		}
	}
}
