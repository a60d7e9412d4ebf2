package config

import (
	"github.com/holdline/holdline/linkd/drivers"
)

// checkServers checks the setting separate_servers.
func (d *decoder) checkServers(s *Switch) {
	at := d.at[&s.SeparateServers]
	switch {
	case !s.SeparateServers:
	case !drivers.All.Named(string(s.Protocol)).Softswitch:
		d.errorf(at, "switch %q has protocol = %q: separate_servers is for Asterisk and FreeSWITCH", s.Name, s.Protocol)
	case s.Island != "":
		d.errorf(at, "switch %q has both separate_servers and island: an island reaches all servers through one node, "+
			"so the loss of that node's site would cut off the other servers too; remove one of the settings", s.Name)
	}
}
