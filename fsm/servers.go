package fsm

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// SeparateServers reports whether a switch has the setting separate_servers.
func SeparateServers(sw *Switch) bool { return state.SeparateServers(sw) }

// ServerNamed returns the server behind a link of a switch with separate servers; nil until it is first reported.
func ServerNamed(sw *Switch, link string) *fsmpb.Server { return state.ServerNamed(sw, link) }

// ServerSeparator joins a server's link with that server's call IDs, event IDs and note keys.
const ServerSeparator = state.ServerSeparator

// ServerOf returns the link of a call's server; empty unless its switch has separate servers.
func (s *State) ServerOf(c *Call) string { return dataOf(s).ServerOf(c) }
