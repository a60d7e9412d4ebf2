package agentpage

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func served(t *testing.T, name string) string {
	w := httptest.NewRecorder()
	Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, Path+name, nil))
	if w.Code != http.StatusOK {
		t.Fatalf("%q: status %d", name, w.Code)
	}
	return w.Body.String()
}

func TestPageHasEveryFileAndElementThatItUses(t *testing.T) {
	page := served(t, "")
	for _, m := range regexp.MustCompile(`(?:src|href)="([^"]+)"`).FindAllStringSubmatch(page, -1) {
		served(t, m[1])
	}
	for _, m := range regexp.MustCompile(`\$\("([^"]+)"\)`).FindAllStringSubmatch(served(t, "agent.js"), -1) {
		if !strings.Contains(page, `id="`+m[1]+`"`) {
			t.Errorf("the page lacks the element %s", m[1])
		}
	}
}
