package status

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// A departure is an outage without a lost node: the required clients of a working switch have
// disconnected, are rejected, have stopped responding, or get no monitor.

// departed ends the text of such a finding. Nodes compare it with the text of stored alarms.
const departed = ", although the switch works"

func isDeparture(text string) bool { return strings.HasSuffix(text, departed) }

// departureFrom returns nil unless required clients have used a working switch. The caller has found that none does now.
func (s *snapshot) departureFrom(sw *fsm.Switch) *apipb.Finding {
	if sw.Trial != nil || !s.works(sw.Name) || s.hasOldState() {
		return nil
	}
	names := s.formerClientsOf(sw.Name)
	if len(names) == 0 {
		return nil
	}
	return finding.ClientsUnserved.New(finding.Unhealthy, sw.Name, s.departureRemedy(sw.Name, names), unserved+departed, sw.Name)
}

// hasOldState reports whether the observer does not follow the leader, and so cannot know the present sessions.
func (s *snapshot) hasOldState() bool {
	self := s.node(s.observer.ID)
	return s.observer.DataRejected || self != nil && self.Leader != s.leader
}

// works reports whether a switch delivers events. Clients may leave one that does not, which has its own alarm.
func (s *snapshot) works(name string) bool {
	delivering := []string{"normal", "messagesLost", "overloadImminent", "overloadReached", "overloadRelieved"}
	return s.silenceOf(name) == 0 && slices.ContainsFunc(s.switches, func(sw *apipb.SwitchStatus) bool {
		return sw.Name == name && slices.Contains(delivering, sw.Status)
	})
}

// formerClientsOf names the required clients that have used a switch, and still may.
func (s *snapshot) formerClientsOf(sw string) (names []string) {
	for _, session := range s.requiredSessions(sw) {
		names = append(names, session.Name)
	}
	for _, c := range s.absentees() {
		if s.hasAlarm(finding.ClientsUnserved, sw) || s.hasLeft(c, sw) {
			names = append(names, c.Name)
		}
	}
	names = append(names, s.unmonitoredClients(sw)...)
	return slices.DeleteFunc(distinct(names), func(name string) bool { return !s.mayUse(name, sw) })
}

// unmonitoredClients names the required clients that are connected for a switch, and were refused every monitor.
func (s *snapshot) unmonitoredClients(sw string) (names []string) {
	expected := expectedClients(s.state)
	for _, c := range s.clients {
		if c.State == clientUnmonitored && c.Configured && expected[c.Name] && s.listensFor(c.Node, c.Listener, sw) {
			names = append(names, c.Name)
		}
	}
	return distinct(names)
}

// hasLeft reports whether an absent client has had a session on a switch: it may use no other, or a node
// remembers it on a listener of that switch.
func (s *snapshot) hasLeft(c *apipb.ClientStatus, sw string) bool {
	isAlternative := func(other *apipb.SwitchStatus) bool { return other.Name != sw && s.mayUse(c.Name, other.Name) }
	if c.State == clientAway && !slices.ContainsFunc(s.switches, isAlternative) {
		return true
	}
	return slices.ContainsFunc(s.observed, func(use *apipb.ClientStatus) bool {
		return use.Configured && use.Name == c.Name && use.State == clientAway && s.listensFor(use.Node, use.Listener, sw)
	})
}

func (s *snapshot) listensFor(node, listener, sw string) bool {
	return slices.ContainsFunc(s.node(node).GetListeners(), func(l *apipb.ListenerInfo) bool {
		return l.Name == listener && slices.Contains(l.Switches, sw)
	})
}

const correctAddress = "correct it with linkctl client set --addresses ADDRESS NAME"

// qualifyRefusals puts a condition before the advice to add a refused client while a required one is absent.
// They may be the same, and a second client block would leave the first one absent.
func (s *snapshot) qualifyRefusals(found findings) {
	var absent []string
	for _, f := range found {
		if finding.ClientAbsent.Matches(f) {
			absent = append(absent, f.Object)
		}
	}
	for _, f := range found {
		if finding.ClientRefused.Matches(f) && len(absent) > 0 {
			f.Todo = fmt.Sprintf("if an absent client (%s) connects from there, %s; otherwise, %s", EnumerateFew(absent), correctAddress, f.Todo)
		}
	}
}

func (s *snapshot) departureRemedy(sw string, names []string) string {
	if unmonitored := s.unmonitoredClients(sw); len(unmonitored) > 0 {
		return "every monitor of " + EnumerateFew(unmonitored) + " was refused; " + monitorsRemedy(unmonitored[0])
	}
	if refused := s.refusedAddresses(); len(refused) > 0 {
		return "the nodes refuse " + EnumerateFew(refused) + "; if a required client connects from there, " + correctAddress
	}
	for _, c := range s.absentees() {
		if c.State == clientConnected && slices.Contains(names, c.Name) {
			return absence(c).Todo
		}
	}
	return "check " + EnumerateFew(names) + ", and the network to the nodes; if a client may be absent, as at night, run linkctl client set --optional NAME"
}

// refusedAddresses lists the unknown clients that any node has recently rejected.
func (s *snapshot) refusedAddresses() (addresses []string) {
	for _, m := range slices.Concat(s.members, s.edges) {
		for _, f := range m.Findings {
			if finding.ClientRefused.Matches(f) {
				addresses = append(addresses, f.Object)
			}
		}
	}
	return distinct(addresses)
}
