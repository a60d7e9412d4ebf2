package links

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/servers"
)

// forServer restricts what a driver knows to the server of its link.
func forServer(l *driver.Link, whole driverState) {
	prefix, overheard := servers.PrefixOf(l.Name), l.Overheard
	l.State, l.Siblings = serverState{whole, prefix}, nil
	l.Overheard = func() (own []*driver.Order) {
		for _, o := range overheard() {
			own = append(own, prefix.Order(o))
		}
		return own
	}
}

// serverState is the state of one of a switch's separate servers, with that server's own IDs.
type serverState struct {
	driverState
	prefix servers.Prefix
}

func (s serverState) server() *fsmpb.Server {
	sw, _ := s.view().Switch(s.sw)
	return fsm.ServerNamed(sw, s.link)
}

// Led implements driver.State. A server's sessions take the place of the claims.
func (s serverState) Led() (claim uint64, others bool) {
	_, others = s.driverState.Led()
	return s.server().GetSession(), others
}

// Compared implements driver.State.
func (s serverState) Compared(claim uint64) bool { return s.server().GetCompared() >= claim }

// Heard implements driver.State.
func (s serverState) Heard(event string) (some, all bool) {
	return s.driverState.Heard(s.prefix.Add(event))
}

// Parts implements driver.State.
func (s serverState) Parts(device string) (own []driver.Part) {
	for _, p := range s.driverState.Parts(device) {
		if _, ok := s.prefix.Cut(p.Tracking[0]); !ok {
			continue
		}
		for i, id := range p.Tracking {
			p.Tracking[i], _ = s.prefix.Cut(id)
		}
		own = append(own, p)
	}
	return own
}

// Note implements driver.Notebook.
func (s serverState) Note(key string) string { return s.driverState.Note(s.prefix.Add(key)) }

// Notes implements driver.Notebook.
func (s serverState) Notes() map[string]string {
	notes := make(map[string]string)
	for n := range s.view().Notes(s.sw) {
		if key, ok := s.prefix.Cut(n.Key); ok {
			notes[key] = string(n.Value)
		}
	}
	return notes
}

// IsSeparateServer implements contract.State.
func (serverState) IsSeparateServer() bool { return true }

// OtherServers implements contract.OtherServers.
func (s serverState) OtherServers() map[string]driver.Notebook {
	sw, _ := s.view().Switch(s.sw)
	others := make(map[string]driver.Notebook)
	for _, other := range sw.GetServers() {
		if other.Link != s.link {
			others[other.Link] = serverState{driverState{s.m, s.sw, other.Link}, servers.PrefixOf(other.Link)}
		}
	}
	return others
}

// ReachableServers returns the links of the other servers that have not been reported as lost.
func (s serverState) ReachableServers() (links []string) {
	sw, _ := s.view().Switch(s.sw)
	for _, other := range sw.GetServers() {
		if other.Link != s.link && other.Reachable {
			links = append(links, other.Link)
		}
	}
	return links
}
