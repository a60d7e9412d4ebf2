package relay

import (
	"bufio"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/csta"
)

func TestExplainFrameNamesAnotherProtocol(t *testing.T) {
	for greeting, want := range map[string]string{
		"Asterisk Call Manager/11.0.0\r\n": `protocol = "asterisk"`,
		"HTTP/1.1 400 Bad Request\r\n":     "HTTP",
		"\x15\x03\x03\x00\x02\x02\x46\x00": "TLS",
		"garbage!":                         "67 61 72",
	} {
		_, err := csta.ReadFrame(bufio.NewReader(strings.NewReader(greeting)), nil, 0)
		if got := ExplainFrame(err).Error(); !strings.Contains(got, want) {
			t.Errorf("%q: %s; want %s", greeting, got, want)
		}
	}
}
