package sim

import (
	"strings"
)

// With the trait OwnSubscriptions, BroadWorks is held to the promise of the other switches: none of the
// allowances for redelivery applies.

// sharesChannels reports whether a failover depends on BroadWorks' redelivery.
func (o *Options) sharesChannels() bool { return o.Protocol == BroadWorks && !o.has(OwnSubscriptions) }

// broadWorksSettings returns the lines that the traits add to the broadworks block.
func (o *Options) broadWorksSettings() (lines string) {
	if o.has(OwnSubscriptions) {
		lines += "\nhot_standby = true"
	}
	if o.has(HotDesking) {
		lines += "\nhoteling = true\ngenesys_connector = true"
	}
	return lines
}

// channelLink returns the link of a node's channel, or -1 unless it has exactly one.
func (d *domain) channelLink(m *machine) int {
	for _, set := range d.pbx.Xsi().Sets {
		if strings.HasSuffix(set.ID, ":"+m.id) && len(set.Channels) == 1 {
			return set.Channels[0].XSP - 1
		}
	}
	return -1
}

// coveringChannels lists the nodes that have exactly one channel, and lead or cover every device.
func coveringChannels(d *domain) (all []string) {
	for _, m := range d.coveringVoters() {
		if d.channelLink(m) >= 0 {
			all = append(all, m.ip)
		}
	}
	return all
}
