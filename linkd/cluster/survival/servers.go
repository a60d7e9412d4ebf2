package survival

import (
	"slices"
)

// gapOfServers is gapUnder for a switch with separate servers. A lost server has no more events, so it
// leaves no gap while another one remains. Each remaining one needs a connection of its own.
func (sw *Switch) gapOfServers(leader string, loss Loss) (worst Gap, found bool) {
	remaining := 0
	for _, active := range sw.Servers {
		if slices.Contains(loss.Links, active.Link) {
			continue
		}
		remaining++
		server := Switch{Name: sw.Name, Recovery: sw.Recovery, Devices: sw.Devices, Active: active}
		server.Standbys = slices.DeleteFunc(slices.Clone(sw.Standbys), func(c Connection) bool { return c.Link != active.Link })
		if gap, ok := server.gapUnder(leader, loss); ok && gap.Devices >= worst.Devices {
			worst, found = gap, true
		}
	}
	if remaining == 0 {
		return Gap{Switch: sw.Name, Devices: sw.Devices}, true
	}
	return worst, found
}

// losesAllServers reports whether a loss would leave a switch none of the separate servers that are read now.
func (sw *Switch) losesAllServers(loss Loss) bool {
	return sw.SeparateServers && !slices.ContainsFunc(sw.Servers, func(c Connection) bool { return !slices.Contains(loss.Links, c.Link) })
}
