package ctl

import (
	"strings"

	"github.com/holdline/holdline/transport/api/apipb"
)

// linksInUse names a switch's active link, or those of its separate servers that are up.
func linksInUse(sw *apipb.SwitchStatus) string {
	if len(sw.Servers) == 0 {
		return sw.Link
	}
	var up []string
	for _, server := range sw.Servers {
		if server.State == "up" {
			up = append(up, server.Link)
		}
	}
	return strings.Join(up, ",")
}

// serversTable lists the separate servers of all switches, if there are any.
func serversTable(s *screen, switches []*apipb.SwitchStatus, now when) {
	var rows [][]string
	for _, sw := range switches {
		for _, server := range sw.Servers {
			rows = append(rows, []string{server.Link, sw.Name, server.State, number(server.Calls), when(server.SinceMs).age(now), server.Address})
		}
	}
	if len(rows) > 0 {
		s.gap()
		s.table("SERVER SWITCH STATE CALLS SINCE ADDRESS", rows)
	}
}
