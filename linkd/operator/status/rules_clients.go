package status

import (
	"net"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// absentClients reports each expected client that no reachable node serves. A node without a leader
// cannot know that, because the others may serve it.
func absentClients(s *snapshot) (found findings) {
	if s.leader == "" {
		return nil
	}
	for _, c := range s.absentees() {
		found = append(found, absence(c))
	}
	return found
}

// absentees returns one row for each expected client that has had a session, and receives no events.
func (s *snapshot) absentees() (rows []*apipb.ClientStatus) {
	missing := expectedClients(s.state)
	for _, c := range s.clients {
		if c.Configured && s.receivesEvents(c) {
			delete(missing, c.Name)
		}
	}
	for _, c := range s.clients {
		otherProtocol := isServed(c) && !hasSessions(c)
		if !c.Configured || !missing[c.Name] || otherProtocol {
			continue
		}
		delete(missing, c.Name)
		rows = append(rows, c)
	}
	return rows
}

func absence(c *apipb.ClientStatus) *apipb.Finding {
	switch c.State {
	case clientConnected:
		return finding.ClientAbsent.New(finding.Degraded, c.Name, "run linkctl members undrain "+c.Node+", or have the client connect to another node",
			"client %s receives no events, because its node %s is drained", c.Name, c.Node)
	case clientSilent:
		return finding.ClientAbsent.New(finding.Degraded, c.Name, "check the client's host and the network to it", "client %s has stopped responding to node %s", c.Name, c.Node)
	case clientUnmonitored:
		return finding.ClientAbsent.New(finding.Degraded, c.Name, monitorsRemedy(c.Name),
			"client %s receives no events, because every monitor that it has requested on %s was refused", c.Name, c.Node)
	case clientUnreachable:
		return finding.ClientAbsent.New(finding.Degraded, c.Name, "bring back that node, or have the client connect to another one",
			"client %s has not reconnected since its node %s became unreachable", c.Name, c.Node)
	}
	todo := "check the client; if it may be absent, run linkctl client set --optional " + c.Name + "; if it is retired, linkctl client remove " + c.Name
	return finding.ClientAbsent.New(finding.Degraded, c.Name, todo, "client %s has disconnected, and receives no events", c.Name)
}

func monitorsRemedy(client string) string {
	return "compare the DNs that " + client + " monitors with linkctl client list and linkctl dn list; then have it reconnect"
}

// unprotectedClients notes the clients that only their own keepalive would move off a dead host.
func unprotectedClients(s *snapshot) (found findings) {
	if len(s.members) < 2 { // they have no other node to move to
		return nil
	}
	var withEdge, withoutEdge []string
	pairs := ""
	for _, c := range s.clients {
		direct := c.Listener != "" && !c.Proxied
		switch {
		case !direct || !s.receivesEvents(c) || !s.canFailOver(c):
		case s.hasOwnEdge(c):
			withEdge = append(withEdge, c.Name)
			if c.Kind == string(activity.CSTA) {
				pairs = ": switch a T-Server pair over"
			}
		default:
			withoutEdge = append(withoutEdge, c.Name)
		}
	}
	note := func(names []string, remedy string) {
		if len(names) > 0 {
			found = append(found, finding.ClientUnprotected.New(finding.OK, "", remedy+" (docs/guides/tserver.md)",
				"if their node's host dies, these clients receive nothing until their own keepalive expires: %s", EnumerateFew(distinct(names))))
		}
	}
	note(withEdge, "once the edge on its host serves, return each client to it"+pairs)
	note(withoutEdge, "run an edge on each client's host, or connect it through HAProxy with the PROXY protocol")
	return found
}

// hasOwnEdge reports whether a client's host has an edge that may have a listener for it.
func (s *snapshot) hasOwnEdge(c *apipb.ClientStatus) bool {
	block, _ := s.state.Client(c.Name)
	hosts := slices.Clone(block.GetAddresses())
	for session := range s.state.Sessions() {
		if session.Name == c.Name && session.Node == c.Node {
			hosts = append(hosts, hostOf(session))
		}
	}
	fits := func(l *apipb.ListenerInfo) bool { return l.Kind == c.Kind }
	return slices.ContainsFunc(s.edges, func(edge *apipb.Member) bool {
		host, _, _ := net.SplitHostPort(edge.Address)
		mayListen := !edge.ListenersKnown || slices.ContainsFunc(edge.Listeners, fits)
		return mayListen && slices.Contains(hosts, host)
	})
}

// canFailOver reports whether a client is on a voter, and another node could serve its switch after that
// voter's loss. None can if that voter is the switch's island.
func (s *snapshot) canFailOver(c *apipb.ClientStatus) bool {
	m := s.member(c.Node)
	for sw := range s.state.AloneOn(c.Node) {
		for _, l := range m.GetListeners() {
			if l.Name == c.Listener && slices.Contains(l.Switches, sw.Name) {
				return false
			}
		}
	}
	return m != nil
}

func sessionLimit(s *snapshot) findings {
	most := s.state.Settings().Sessions
	if len(slices.Collect(s.state.Sessions())) < int(most) {
		return nil
	}
	return findings{finding.LimitReached.New(finding.Degraded, "sessions", raiseLimit("sessions"), "the limit of %d sessions is reached: further clients are refused", most)}
}

// monitorLimits reports each full session, and each client whose sessions are full together.
func monitorLimits(s *snapshot) (found findings) {
	perSession := s.state.MaxMonitors()
	perClient := fsm.SessionsFull * perSession
	totals := make(map[string]uint32)
	for session := range s.state.Sessions() {
		client, _, _ := strings.Cut(session.Switch+" "+session.Identity, fsm.Seat)
		own, before := s.state.MonitorsOf(session.Id), totals[client]
		totals[client] += own
		if own >= perSession || before < perClient && totals[client] >= perClient {
			found = append(found, finding.LimitReached.New(finding.Degraded, session.Name, raiseLimit("monitors_per_session"),
				"client %s has reached its limit of %d monitors: further monitors are refused", session.Name, totals[client]))
		}
	}
	return found
}

// openGroups notes the clients whose dns does not keep them out of any queue.
func openGroups(s *snapshot) findings {
	condition, remedy := auth.OpenGroups(slices.Collect(s.state.Clients()), s.state.Queues())
	if condition == "" {
		return nil
	}
	return findings{finding.GroupsOpen.New(finding.OK, "", remedy+", and run linkctl apply", "%s", condition)}
}
