package drill

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"time"
)

// siteNames are where the nodes are, if a scene has sites.
var siteNames = []string{"east", "west", "north"}

// signedOn is how many people sign on at each site, and first the first one's DN.
const (
	signedOn    = 6
	firstSignOn = 1902
)

// siteSettings has the DNs of those who sign on served where they do.
func siteSettings() string {
	var b strings.Builder
	for i := range signedOn * len(siteNames) {
		fmt.Fprintf(&b, "\n  dn \"%d\" { service_from = \"client\" }", firstSignOn+i)
	}
	return b.String()
}

// signOn keeps a person of a site signed on at its node until ctx ends: while the node is cut off, or
// dead, he tries again.
func (n *Process) signOn(ctx context.Context, dn string) {
	for ctx.Err() == nil {
		q, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+n.IVR+"/agent/"+dn, strings.NewReader("ready"))
		if r, err := n.cluster.HTTP.Do(q); err == nil {
			_, _ = io.Copy(io.Discard, r.Body)
			r.Body.Close()
		}
		_ = sleep(ctx, 200*time.Millisecond)
	}
}

// CutOff has nothing get through between the node and the others, or heals that.
func (n *Process) CutOff(off bool) error {
	if off {
		return os.WriteFile(n.Cut, nil, 0o600)
	}
	if err := os.Remove(n.Cut); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("heal the site of node %s: %w", n.ID, err)
	}
	return nil
}
