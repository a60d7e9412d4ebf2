package provision

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
)

// Change is what a file makes of a view's configuration.
type Change struct {
	// Now and To are the configuration before and after. If the file names no DN, both lack the DNs other
	// than queues, because it changes none and only queues matter to the other blocks.
	Now, To *config.Shared

	v       *fsm.State
	file    *config.Shared
	partial bool // DNs are left out
}

// NewChange lays a file over a view's configuration.
func NewChange(v *fsm.State, file *config.Shared) *Change {
	namesDNs := func(sw config.Switch) bool { return len(sw.DNs)+len(sw.Ranges) > 0 }
	c := &Change{v: v, file: file, partial: !slices.ContainsFunc(file.Switches, namesDNs)}
	if c.partial {
		c.Now = withQueues(v)
	} else {
		c.Now = Of(v)
	}
	c.To = file.Over(c.Now)
	return c
}

// CheckGrowth returns an error if the cluster's export could not be restored after the change.
func (c *Change) CheckGrowth() error {
	if !c.partial {
		return c.To.CheckGrowth(c.Now)
	}
	if len(c.To.WithoutDNs().Write())+storedDNBytes(c.v) <= config.MaxBytes {
		return nil
	}
	now := Of(c.v)
	return c.file.Over(now).CheckGrowth(now)
}
