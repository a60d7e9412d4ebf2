// Command linkctl looks after a Holdline cluster; see docs/guides/linkctl.md.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/cmd/internal/journald"
	"github.com/holdline/holdline/ctl"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second interrupt ends it at once
	os.Exit(ctl.Run(ctx, ctl.Std{In: os.Stdin, Out: os.Stdout, Err: journald.Wrap(os.Stderr, hclog.Warn)}, os.Args))
}
