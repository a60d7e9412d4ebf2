package sim

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/api/apipb"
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

// ownChannels lists the channel of each node that has exactly one.
func ownChannels(d *domain) (all []standby) {
	for _, set := range d.pbx.Xsi().Sets {
		for _, m := range d.w.machines {
			if strings.HasSuffix(set.ID, ":"+m.id) && len(set.Channels) == 1 {
				all = append(all, standby{set.Channels[0].ID, m.ip})
			}
		}
	}
	return all
}

// coveringChannels lists those of the leader and of the nodes that cover every device. The switch cannot see
// whether a node has paired its events, so that comes from status.
func coveringChannels(d *domain) []standby {
	status, _ := d.w.status() // without one, no node counts
	covers := make(map[string]bool)
	for _, m := range d.w.machines {
		covers[m.ip] = slices.ContainsFunc(status.GetLinks(), func(l *apipb.LinkInfo) bool {
			return l.Switch == d.name && l.Node == m.id && (l.CoversAll || l.State == "active")
		})
	}
	return slices.DeleteFunc(ownChannels(d), func(s standby) bool { return !covers[s.ip] })
}
