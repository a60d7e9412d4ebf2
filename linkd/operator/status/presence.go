package status

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/csta"
	"google.golang.org/protobuf/proto"
)

// The values of ClientStatus.State.
const (
	clientConnected   = string(activity.Connected)
	clientActive      = string(activity.Active)
	clientAway        = string(activity.Away)
	clientSilent      = string(activity.Silent)
	clientUnmonitored = string(activity.Unmonitored)
	clientUnreachable = "unreachable"
)

func isServed(c *apipb.ClientStatus) bool {
	return c.State == clientConnected || c.State == clientActive
}

func hasSessions(c *apipb.ClientStatus) bool {
	return c.Kind == string(activity.CSTA) || c.Kind == string(activity.Cisco)
}

// expectedClients returns the names of the client blocks whose absence is reported.
func expectedClients(v *fsm.State) map[string]bool {
	names := make(map[string]bool)
	for c := range v.Clients() {
		if !c.Optional {
			names[c.Name] = true
		}
	}
	return names
}

// clientsOf completes the members' observations in r, and sorts them by name.
//
// An expected client that has gone gets one row, from any trace of it: its session, which soon expires;
// a node's memory, which a restart erases; or its alarm, which lasts for as long as the row does.
func clientsOf(v *fsm.State, r *apipb.StatusResponse) (all []*apipb.ClientStatus) {
	sessions := sessionClients(v, r)
	candidates := slices.Concat(sessions, r.Clients, alarmedClients(v))
	missing := expectedClients(v)
	for _, c := range candidates {
		if c.State == clientAway {
			continue
		}
		all = append(all, c)
		if c.Configured && hasSessions(c) {
			delete(missing, c.Name)
		}
	}
	for _, c := range candidates {
		if c.State == clientAway && c.Configured && missing[c.Name] {
			delete(missing, c.Name)
			all = append(all, &apipb.ClientStatus{Name: c.Name, Configured: true, Kind: c.Kind, State: clientAway})
		}
	}
	locateClients(all, sessions, v, r)
	slices.SortFunc(all, func(a, b *apipb.ClientStatus) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Listener, b.Listener), cmp.Compare(a.State, b.State))
	})
	return slices.CompactFunc(all, func(a, b *apipb.ClientStatus) bool { return proto.Equal(a, b) })
}

// sessionClients returns each session's client, in the state that applies if no member has observed it.
func sessionClients(v *fsm.State, r *apipb.StatusResponse) (all []*apipb.ClientStatus) {
	for s := range v.Sessions() {
		c := ClientOfSession(s)
		row := &apipb.ClientStatus{Name: c.Name, Configured: c.Configured, Kind: string(c.Kind), Node: s.Node}
		switch node := MemberOf(r, s.Node); {
		case s.Attachment == 0, node.ListenersKnown: // such a node reports the connection, if there is one
			row.State = clientAway
		case node.Error != "" || node.State == "": // the latter has been removed
			row.State = clientUnreachable
		default:
			row.State = clientConnected
		}
		all = append(all, row)
	}
	return all
}

func alarmedClients(v *fsm.State) (all []*apipb.ClientStatus) {
	for a := range v.Alarms() {
		if a.ClearedMs == 0 && a.Name == finding.ClientAbsent.Name {
			all = append(all, &apipb.ClientStatus{Name: a.Object, Configured: true, State: clientAway})
		}
	}
	return all
}

// ClientOfSession returns the client that has opened a session.
func ClientOfSession(s *fsm.Session) activity.Client {
	c := activity.Client{Kind: activity.CSTA, Name: s.Name, Configured: strings.HasPrefix(s.Identity, "client:")}
	if s.Edition > uint32(csta.Ed6) { // it is a version of GED-188
		c.Kind = activity.Cisco
	}
	return c
}
