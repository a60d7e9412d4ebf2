package diagnose

import (
	"sync"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
)

// configVersion identifies the cluster's and the node's configuration.
type configVersion struct {
	provisioned uint64
	level       uint32
	running     *config.Config
}

func (d *Checks) configVersion(v *fsm.State) configVersion {
	return configVersion{v.Counters().Provisioned, v.Level(), d.running()}
}

// switchCache keeps each switch's result of a check that visits every device, until the configuration
// changes. The zero value is ready.
type switchCache[T any] struct {
	mu      sync.Mutex
	version configVersion
	results map[string]T
}

func (c *switchCache[T]) get(version configVersion, sw string, check func() T) T {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.results == nil || c.version != version {
		c.version, c.results = version, make(map[string]T)
	}
	if _, known := c.results[sw]; !known {
		c.results[sw] = check()
	}
	return c.results[sw]
}
