package xsp

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/lib/textfile"
	"github.com/holdline/holdline/transport/xsi"
)

// isToken is b64token of RFC 6750, 2.1, widened to all that a header can carry in one word.
var isToken = regexp.MustCompile(`^[!-~]+$`).MatchString

// tokenFile provides Bearer credentials. It reads the file for each request, so a new token
// applies at once, however the file is replaced.
type tokenFile struct {
	path string
	log  hclog.Logger

	mu     sync.Mutex
	last   string // the last valid token
	broken bool
}

// TokenFile returns the credentials in a file.
func TokenFile(path string, log hclog.Logger) xsi.Credentials {
	return (&tokenFile{path: path, log: log}).credentials
}

// credentials implements xsi.Credentials. While the file is missing or invalid, as in the middle
// of a rewrite, the last valid token is used.
func (f *tokenFile) credentials(context.Context) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	token, err := readToken(f.path)
	switch {
	case err == nil:
		f.last = token
	case f.last == "":
		return "", err
	case !f.broken:
		f.log.Warn("token file unusable: keeping the previous token", "error", err)
	}
	f.broken = err != nil
	return "Bearer " + f.last, nil
}

// readToken never quotes the file's content in an error.
func readToken(path string) (string, error) {
	text, err := textfile.ReadPassword(path)
	if err != nil {
		return "", fmt.Errorf("read token_file: %w", err)
	}
	if text = strings.TrimSpace(text); !isToken(text) {
		return "", fmt.Errorf("token_file %s: write the access token alone, on one line and without \"Bearer\"", path)
	}
	return text, nil
}
