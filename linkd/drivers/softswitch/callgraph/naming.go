package callgraph

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// name gives the calls names that the state has for them. A call is named for its first channel, which
// may be gone: it is the linked ID of the others then, and perhaps that of another call of theirs, too. So
// the state is asked first; but that of a node that has just begun is of long ago.
func (g *Graph) name(linked map[string]string, logins map[string]bool, known knownCalls) {
	calls := slices.SortedFunc(maps.Values(g.Calls), func(a, b *Call) int { return g.Dialect.Compare(a.Name, b.Name) })
	for _, c := range calls {
		g.rename(c, g.oldest(c, func(x *Channel) string { return x.ID }))
	}
	named := g.nameConsultations(known)
	for _, of := range []func(*Channel) []string{
		func(x *Channel) []string { return []string{x.ID, x.Bridge} },
		func(x *Channel) []string { return []string{linked[x.ID]} },
	} {
		for _, c := range calls {
			if part := c.partIn(known, of); part != nil && !named[c] {
				named[c] = true
				g.rename(c, part.Tracking[0])
				c.Calling, c.Called = part.Calling, part.Called
			}
		}
	}
	for _, c := range calls {
		if named[c] {
			continue
		}
		switch part := g.onlyCall(c, known); {
		case part != nil:
			g.rename(c, part.Tracking[0])
			c.Calling, c.Called = part.Calling, part.Called
		case c.Find(func(x *Channel) bool { return logins[x.ID] }) != nil: // its linked ID is the agent's, for the whole shift
			if caller := c.Find(func(x *Channel) bool { return !logins[x.ID] }); caller != nil {
				g.rename(c, caller.ID)
			}
		default:
			g.rename(c, g.oldest(c, func(x *Channel) string { return linked[x.ID] }))
		}
	}
}

// nameConsultations names the second call of each consulting channel, and returns those calls. Such a
// call is named after its bridge. The channel's ID and linked ID belong to the first call.
func (g *Graph) nameConsultations(known knownCalls) map[*Call]bool {
	named := make(map[*Call]bool)
	for _, x := range g.Channels {
		c := x.Call
		if x.IsSwapped() {
			c = g.HeldCall(x)
		}
		if !x.IsConsulting() || c == nil {
			continue
		}
		bridge := x.Bridge
		for _, y := range c.Channels {
			if x.IsSwapped() && y.Bridge != "" && g.IsAlone(y) {
				bridge = y.Bridge
			}
		}
		named[c], c.Calling = true, x.Device
		part := c.partIn(known, func(y *Channel) []string {
			if y == x {
				return []string{bridge}
			}
			return []string{y.ID, y.Bridge}
		})
		if part != nil {
			bridge, c.Called = part.Tracking[0], part.Called
		}
		g.rename(c, bridge)
	}
	return named
}

// onlyCall finds the state's call for a phone that shares no ID with it, as when the others have left
// a conference room. A channel has been in the phone's only known call if it is older than that call,
// or is in the room that the call went to.
func (g *Graph) onlyCall(c *Call, known knownCalls) *driver.Call {
	for _, x := range c.Channels {
		parts := known.at(x.Device).parts
		if len(parts) != 1 || len(parts[0].Tracking) == 0 || g.Calls[parts[0].Tracking[0]] != nil {
			continue
		}
		if name := parts[0].Tracking[0]; g.Dialect.Predates(x.ID, name) || x.source == listedInApplication && x.Bridge != "" && x.exten != "" && x.exten == parts[0].Called {
			return &parts[0]
		}
	}
	return nil
}

// partIn is what the state has of a call, which it knows by one of its channels' IDs; nil: it doesn't.
func (c *Call) partIn(known knownCalls, of func(*Channel) []string) *driver.Call {
	var ids []string
	for _, x := range c.Channels {
		ids = append(ids, of(x)...)
	}
	var devices []string
	for _, x := range c.Channels {
		devices = append(devices, x.Device, x.Queue)
	}
	for _, x := range c.Parts { // a consulting device has no channel in the call that it holds
		devices = append(devices, x.Device)
	}
	for _, device := range devices {
		if part := known.at(device).find(ids); part != nil {
			return part
		}
	}
	return nil
}

func (g *Graph) rename(c *Call, name string) {
	if name != "" && g.Calls[name] == nil {
		delete(g.Calls, c.Name)
		c.Name = strings.Clone(name)
		g.Calls[c.Name] = c
	}
}

// oldest returns the oldest of the IDs that a call's channels have.
func (g *Graph) oldest(c *Call, of func(*Channel) string) string {
	return of(slices.MinFunc(c.Channels, func(x, y *Channel) int { return g.Dialect.Compare(of(x), of(y)) }))
}
