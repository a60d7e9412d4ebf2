package links

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/servers"
)

// forServer restricts what a driver knows to the server of its link.
func forServer(l *driver.Link, whole driverState) {
	prefix, overheard := servers.PrefixOf(l.Name), l.Observations
	l.State, l.Siblings = serverState{whole, prefix}, nil
	l.Observations = func() (own []*driver.Request) {
		for _, o := range overheard() {
			own = append(own, prefix.Request(o))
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

// Epoch implements driver.State. A server's sessions take the place of the claims.
func (s serverState) Epoch() (claim uint64, others bool) {
	_, others = s.driverState.Epoch()
	return s.server().GetSession(), others
}

// Resynced implements driver.State.
func (s serverState) Resynced(claim uint64) bool { return s.server().GetCompared() >= claim }

// Applied implements driver.State.
func (s serverState) Applied(event string) (some, all bool) {
	return s.driverState.Applied(s.prefix.Add(event))
}

// Calls implements driver.State.
func (s serverState) Calls(device string) (own []driver.Call) {
	for _, p := range s.driverState.Calls(device) {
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

// StoredValue implements driver.Store.
func (s serverState) StoredValue(key string) string {
	return s.driverState.StoredValue(s.prefix.Add(key))
}

// StoredValues implements driver.Store.
func (s serverState) StoredValues() map[string]string {
	notes := make(map[string]string)
	for n := range s.view().Notes(s.sw) {
		if key, ok := s.prefix.Cut(n.Key); ok {
			notes[key] = string(n.Value)
		}
	}
	return notes
}

// IsSeparateServer implements driver.State.
func (serverState) IsSeparateServer() bool { return true }

// OtherServers implements driver.State.
func (s serverState) OtherServers() map[string]driver.Store {
	sw, _ := s.view().Switch(s.sw)
	others := make(map[string]driver.Store)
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
