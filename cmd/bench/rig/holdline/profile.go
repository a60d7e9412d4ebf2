package holdline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"time"
)

// TakeProfiles profiles all nodes at once, into files named prefix-ID.pprof or prefix-ID-leader.pprof. kind is
// a profile's name under /debug/pprof. The cluster must have Options.Profile.
func (c *Cluster) TakeProfiles(ctx context.Context, leader *Node, kind string, length time.Duration, prefix string) (err error) {
	nodes := slices.Clone(c.Nodes)
	if c.Edge != nil {
		nodes = append(nodes, c.Edge)
	}
	taken := make(chan error, len(nodes))
	for _, n := range nodes {
		name := n.ID
		if n == leader {
			name += "-leader"
		}
		url := fmt.Sprintf("http://%s/debug/pprof/%s?seconds=%d", n.Profile, kind, int(length.Seconds()))
		go func() { taken <- download(ctx, url, prefix+"-"+name+".pprof") }()
	}
	for range nodes {
		err = errors.Join(err, <-taken)
	}
	return err
}

func download(ctx context.Context, url, file string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return fmt.Errorf("take a profile: %w", err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("take a profile: %s", resp.Status)
	}
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		return fmt.Errorf("take a profile: %w", err)
	}
	return os.WriteFile(file, data, 0o644)
}
