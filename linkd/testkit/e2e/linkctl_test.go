package e2e

import (
	"context"
	"sync"

	"github.com/holdline/holdline/ctl"
	"github.com/holdline/holdline/transport/api"
)

// oneCommand serialises the commands of parallel tests, because urfave/cli writes to its global help flag.
var oneCommand sync.Mutex

// runLinkctl runs a command in this process. A test must not run two at once, or its clock stops.
func runLinkctl(ctx context.Context, dialer api.Dialer, std ctl.Std, args []string) int {
	oneCommand.Lock()
	defer oneCommand.Unlock()
	return ctl.RunOn(ctx, dialer, std, args)
}
