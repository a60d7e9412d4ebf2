package ctl

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdline/holdline/ctl/internal/dnfile"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// fewRows is the size of an import that costs little to parse and send before it is refused.
const fewRows = 10_000

// checkRoom fails if the cluster cannot hold the DNs of a file. It reads their IDs alone, at a
// small fraction of the cost of whole rows, and sums them over the switches, which are imported
// one by one.
func (c *cmd) checkRoom(ctx context.Context, file string, text []byte, o dnfile.Options) error {
	planned, rows, size := dnfile.Plan(file, text, o)
	if rows > api.MaxDevices {
		return fmt.Errorf("%s has more than %d DNs, which is the limit of a cluster", file, api.MaxDevices)
	}
	if size > textfile.MaxBytes {
		return fmt.Errorf("the DNs of %s would take more than %d MiB in the cluster's export, which is the limit: import fewer DNs or aliases", file, textfile.MaxBytes>>20)
	}
	if rows <= fewRows && len(planned) < 2 {
		return nil
	}
	for _, p := range planned {
		if p.Switch == "" {
			p.Switch, _ = c.theSwitch(ctx) // readRows reports a failure with the row's line
		}
	}
	_, err := c.api.PutDevices(ctx, &apipb.PutDevicesRequest{DryRun: true, Planned: planned})
	if errors.Is(err, api.ErrNotFound) { // the import reports an unknown switch with its rows
		return nil
	}
	return err
}
