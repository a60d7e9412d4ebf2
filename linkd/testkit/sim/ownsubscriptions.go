package sim

import (
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
)

// With the trait OwnSubscriptions, BroadWorks is held to the promise of the other switches: none of the
// allowances for redelivery applies.

// sharesChannels reports whether a failover depends on BroadWorks' redelivery.
func (o *Options) sharesChannels() bool { return o.Protocol == BroadWorks && !o.has(OwnSubscriptions) }

// drawLaggingUsers returns that trait for every third seed of a BroadWorks.
func (o *Options) drawLaggingUsers() []Trait {
	if o.Protocol != BroadWorks || o.Seed%3 != 0 {
		return nil
	}
	return []Trait{LaggingUsers}
}

// userSpread returns how far apart BroadWorks delivers its users' events.
func (o *Options) userSpread() time.Duration {
	if !o.has(LaggingUsers) {
		return 0
	}
	return []time.Duration{time.Second, 200 * time.Millisecond}[o.Seed%2]
}

// spreadUsers gives a switch the userSpread. An agent's phone then rings for longer than that before its call returns
// to the queue, as a real one does. No event would reveal a visit that lies wholly within the spread.
func (o *Options) spreadUsers(sw *switchsim.Options) {
	const shortestRinging = 2 * time.Second // at speed 1
	if sw.Xsi.Spread = o.userSpread(); sw.Xsi.Spread >= time.Second {
		sw.Speed = float64(shortestRinging) / float64(sw.Xsi.Spread+step)
	}
}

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
