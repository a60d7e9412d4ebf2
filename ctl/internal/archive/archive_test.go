package archive

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestOnlyNULIsReplaced(t *testing.T) {
	text := []byte(`["\u0000\u0000", "\\u0000", "\\\u0000", "u0000\u0001"]`)
	replaceNUL(text)
	if want := `["\ufffd\ufffd", "\\u0000", "\\\ufffd", "u0000\u0001"]`; string(text) != want {
		t.Errorf("got %s, want %s", text, want)
	}
}

// listenerOf serves the pages of one switch, or responds with a problem if status is not 200.
func listenerOf(t *testing.T, sw string, status int) string {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(status)
		if status != http.StatusOK {
			fmt.Fprintf(w, `{"code": %q}`, strings.ToLower(http.StatusText(status)))
			return
		}
		fmt.Fprintf(w, `{"switches": [%q], "cursor": "%s from %[1]s"}`, sw, r.URL.Query().Get("switch"))
	}))
	t.Cleanup(node.Close)
	return node.URL
}

func archiveOf(t *testing.T, urls ...string) *Archive {
	a, err := New(Options{URLs: urls, Database: "postgres://unused", Logger: hclog.NewNullLogger()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Close)
	return a
}

func TestEachSwitchIsReadFromItsOwnListener(t *testing.T) {
	c := archiveOf(t, listenerOf(t, "east", 503), listenerOf(t, "east", 200), listenerOf(t, "west", 200)).cluster
	c.survey(t.Context())
	var got []string
	for _, sw := range c.switches() {
		p, err := c.read(t.Context(), sw, "")
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, p.Cursor)
	}
	if want := []string{"east from east", "west from west"}; !slices.Equal(got, want) {
		t.Errorf("read %q, want %q", got, want)
	}
}

func TestOnlyARejectionIsASetupError(t *testing.T) {
	for status, want := range map[int]bool{503: false, 429: false, 403: true, 404: true} {
		err := archiveOf(t, listenerOf(t, "", 503), listenerOf(t, "", status)).CatchUp(t.Context())
		if err == nil || isSetupError(err) != want {
			t.Errorf("status %d: %v", status, err)
		}
	}
}
