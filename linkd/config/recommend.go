package config

import "fmt"

// feedPerDN sizes the feed so that it outlasts a reattachment. Each monitor that a client restarts
// adds a record, beside the events of that time.
const feedPerDN = 8

// Recommendations are settings that a valid file would be better with.
func (c *Config) Recommendations() (lines []string) {
	for i := range c.Switches {
		if own := c.Switches[i].CSTA(); own != nil && !own.Relay {
			lines = append(lines, fmt.Sprintf("switch %q: set relay = true, so that CSTA clients receive the switch's messages unchanged (docs/guides/relay.md)", c.Switches[i].Name))
		}
	}
	if dns := c.Shared().CountDNs(); c.Limits.FeedRecords < feedPerDN*dns {
		lines = append(lines, fmt.Sprintf("limits: set feed_records = %d for %d DNs, and run linkctl apply if the cluster exists, or clients that reattach after a failover can lose events (docs/reference/guarantees.md)", feedPerDN*dns, dns))
	}
	return lines
}
