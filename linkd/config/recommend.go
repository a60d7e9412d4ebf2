package config

import (
	"fmt"

	"github.com/holdline/holdline/fsm"
)

// Recommendations are settings that a valid file would be better with.
func (c *Config) Recommendations() (lines []string) {
	for i := range c.Switches {
		if own := c.Switches[i].CSTA(); own != nil && !own.Relay {
			lines = append(lines, fmt.Sprintf("switch %q: set relay = true, so that CSTA clients receive the switch's messages unchanged (docs/guides/csta.md)", c.Switches[i].Name))
		}
	}
	feed, _, _ := fsm.SizedLimits()
	dns := c.Shared().CountDNs()
	if set, needed := uint64(c.Limits.FeedRecords), feed.For(dns); set != 0 && set < needed && needed > feed.Base {
		lines = append(lines, fmt.Sprintf("limits: remove feed_records or set it to %d for %d DNs, and run linkctl apply if the cluster exists; with fewer records, clients that reattach after a failover can lose events (docs/reference/guarantees.md)", needed, dns))
	}
	return lines
}
