package links

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami/inventory"
)

// Discover lists a switch's phones and queues over each of its enabled links, because servers may differ.
// It logs in beside the link's own connection, so that long lists delay no event. A link that fails is a
// warning if another works.
func (m *Manager) Discover(ctx context.Context, name string, contexts []string) (driver.Inventory, error) {
	sw, _ := m.o.Group.View().Switch(name)
	discover := m.o.Drivers.Named(sw.GetProtocol()).Discover
	if discover == nil {
		return driver.Inventory{}, fmt.Errorf("protocol %s of switch %s cannot list DNs: use linkctl dn import", sw.GetProtocol(), name)
	}
	all := driver.Inventory{Doubts: make(map[string]string)}
	devices := make(map[string]inventory.Device)
	listed, failure := 0, fmt.Errorf("switch %s has no enabled link on node %s: see linkctl links", name, m.o.NodeID)
	for _, info := range m.discoveryLinks(name) {
		l := m.link(info.Name)
		if l == nil {
			continue
		}
		l = l.shown()
		if l.dialler.isFailing() && m.otherWorks(l) { // a dead host would use up the request's time
			all.Warnings = append(all.Warnings, fmt.Sprintf("link %s is down, and was not queried", info.Name))
			continue
		}
		side := m.sideLink(l.config.Load(), info.Via)
		found, err := discover(ctx, side, contexts)
		if err != nil {
			failure = fmt.Errorf("link %s on node %s: %w", info.Name, m.o.NodeID, err)
			all.Warnings = append(all.Warnings, failure.Error())
			continue
		}
		listed++
		maps.Copy(all.Doubts, found.Doubts)
		all.Warnings = append(all.Warnings, found.Warnings...)
		for _, d := range found.Devices {
			devices[d.Number] = d
		}
	}
	if listed == 0 {
		return driver.Inventory{}, failure
	}
	all.Devices = slices.SortedFunc(maps.Values(devices), func(a, b inventory.Device) int { return cmp.Compare(a.Number, b.Number) })
	all.Warnings = slices.Compact(all.Warnings)
	return all, nil
}

// discoveryLinks returns a switch's enabled links. The preferred one is last, so that its devices prevail.
func (m *Manager) discoveryLinks(sw string) []LinkInfo {
	links := slices.DeleteFunc(m.Status(), func(l LinkInfo) bool { return l.Switch != sw || l.State == Disabled })
	slices.SortStableFunc(links, func(a, b LinkInfo) int { return cmp.Compare(a.Priority, b.Priority) })
	return links
}

// sideLink describes a further connection with a link's settings and credentials, through node via if that is set.
func (m *Manager) sideLink(c *config, via string) *driver.Link {
	return &driver.Link{
		Name: c.Name, Switch: c.Switch, Address: c.Address, Options: options(c.sw, c.Link), Limits: c.settings.limits(),
		State:     driverState{m: m, sw: c.Switch},
		TokenFile: m.o.Credentials.TokenFile(c.Switch), Files: m.o.Credentials.Files(c.Switch),
		Password: func() (string, error) { return m.password(c.Switch) },
		LoggedIn: func(err error) { m.noteLogin(c.Name, err) },
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, c.settings.ConnectTimeout)
			defer cancel()
			if via != "" {
				return m.dialThrough(ctx, via, c.Name, address)
			}
			return m.o.Dial(ctx, address)
		},
	}
}
