package state

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// ServerSeparator joins a server's link with that server's IDs, because two servers can issue the same ones.
const ServerSeparator = "/"

// SeparateServers reports whether a switch has the setting separate_servers. Switch.HasServers follows
// it at the next claim.
func SeparateServers(sw *fsmpb.Switch) bool {
	return slices.ContainsFunc(sw.GetSettings(), func(o *fsmpb.Option) bool {
		return o.GetName() == "separate_servers" && o.Value == "true"
	})
}

// ServerNamed returns the server behind a link, or nil.
func ServerNamed(sw *fsmpb.Switch, link string) *fsmpb.Server {
	for _, s := range sw.GetServers() {
		if s.Link == link {
			return s
		}
	}
	return nil
}

// Qualify returns the switch's ID for an ID of a server, which may be empty.
func Qualify(server, id string) string {
	if server == "" || id == "" {
		return id
	}
	return server + ServerSeparator + id
}

// SplitID undoes Qualify.
func SplitID(sw *fsmpb.Switch, qualified string) (server, id string) {
	server, id, ok := strings.Cut(qualified, ServerSeparator)
	if !ok || ServerNamed(sw, server) == nil {
		return "", qualified
	}
	return server, id
}

// ServerOf returns the link of a call's server; empty if it has none. c may be nil.
func (s *Data) ServerOf(c *fsmpb.Call) string {
	id := c.GetLinkage()
	if names := c.GetNames(); len(names) > 0 {
		id = names[0].Call
	}
	if !strings.Contains(id, ServerSeparator) {
		return ""
	}
	server, _ := SplitID(s.Switches.At(c.Switch), id)
	return server
}

// OnLostServer reports whether a call only lingers, because its server is not reachable.
func (s *Data) OnLostServer(c *fsmpb.Call) bool {
	server := s.ServerOf(c)
	return server != "" && !ServerNamed(s.Switches.At(c.Switch), server).Reachable
}

// CallsBeside returns a device's calls on the server of c. Only those can be joined with it. Either may be nil.
func (s *Data) CallsBeside(d *fsmpb.Device, c *fsmpb.Call) []uint64 {
	server := s.ServerOf(c)
	if server == "" {
		return d.GetCalls()
	}
	return slices.DeleteFunc(slices.Clone(d.GetCalls()), func(id uint64) bool { return s.ServerOf(s.Calls.At(id)) != server })
}
