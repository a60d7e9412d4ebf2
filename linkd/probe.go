package linkd

import (
	"context"
	"io"
	"time"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/setup/probe"
)

// ProbeOptions say what Probe does.
type ProbeOptions struct {
	Switch string        // empty: every CSTA switch, Asterisk and FreeSWITCH of the file
	Listen time.Duration // how long events are collected
	DNs    int           // monitors per association at most; 0: every configured DN
	TestDN string        // shows whether a new monitor ends an older one; empty: the first DN does
}

// Probe connects to a file's CSTA switches and softswitches without a cluster, and writes a report on each.
func Probe(ctx context.Context, c *config.Config, o ProbeOptions, out io.Writer) error {
	return probe.File(ctx, c, probe.FileOptions(o), out)
}
