package archive

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestOnlyNULIsReplaced(t *testing.T) {
	text := []byte(`["\u0000\u0000", "\\u0000", "\\\u0000", "u0000\u0001"]`)
	replaceNUL(text)
	if want := `["\ufffd\ufffd", "\\u0000", "\\\ufffd", "u0000\u0001"]`; string(text) != want {
		t.Errorf("got %s, want %s", text, want)
	}
}

func TestRequestsFailOverAndOnlyARejectionIsASetupError(t *testing.T) {
	for _, c := range []struct {
		statuses       []int
		fails, forGood bool
	}{{[]int{503, 404, 200}, false, false}, {[]int{503, 429}, true, false}, {[]int{503, 403}, true, true}} {
		var o Options
		for _, status := range c.statuses {
			node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(status)
				_, _ = io.WriteString(w, "{}")
			}))
			defer node.Close()
			o.URLs = append(o.URLs, node.URL)
		}
		nodes, _ := newCluster(o)
		_, err := nodes.switches(t.Context())
		if _, forGood := errors.AsType[setupError](err); (err != nil) != c.fails || forGood != c.forGood {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
