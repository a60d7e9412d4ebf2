package xsp

import (
	"crypto/tls"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/xsi"
)

func TestWrongSchemeHasARemedy(t *testing.T) {
	for _, c := range []struct {
		server string
		err    error
		want   string
	}{
		{"https://xsp:80", io.EOF, "tls = false"}, {"https://xsp:80", tls.RecordHeaderError{}, "tls = false"},
		{"http://xsp:443", io.EOF, "tls = true"}, {"http://xsp:443", &xsi.StatusError{Status: 400}, "tls = true"},
	} {
		if got := schemeHint(c.server, fmt.Errorf("open: %w", c.err)); !strings.Contains(got, c.want) {
			t.Errorf("%v from %s: %q, want %q", c.err, c.server, got, c.want)
		}
	}
	if got := schemeHint("https://xsp:443", &xsi.StatusError{Status: 401}); got != "" {
		t.Errorf("a refused password has the remedy %q", got)
	}
}
