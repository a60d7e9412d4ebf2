package links

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// config is a link's replicated configuration. It is replaced, never changed.
type config struct {
	*fsm.Link
	sw       *fsm.Switch
	settings Settings
	siblings []*fsm.Link // all links of the switch, including this one
	island   islandNode
	// ownSubscriptions is driver.Host.Wanted, which also depends on the members.
	ownSubscriptions bool
}

// configure sets the link's configuration. A standby is reopened for a new address or new settings. The
// active link keeps its settings, and is replaced only for a new address or new encryption.
func (l *link) configure(sw *fsm.Switch, stored *fsm.Link, siblings []*fsm.Link) {
	before := l.config.Load()
	c := &config{Link: stored, sw: sw, siblings: siblings, island: l.m.islandNodeOf(sw)}
	c.ownSubscriptions = subscriptionHost{l.m, sw.Name}.Wanted()
	sameSettings := before != nil && sameOptions(before.sw.Settings, sw.Settings) && sameOptions(before.Settings, stored.Settings)
	if sameSettings {
		c.settings = before.settings
	} else {
		settings, err := settingsOf(l.m.o.Drivers, sw, stored)
		if err != nil {
			l.m.log.Error("invalid link setting: using its default", "error", err)
		}
		c.settings = settings
	}
	l.config.Store(c)
	switch {
	case before != nil && before.island != c.island:
		l.hurry(soon)
		l.wake.Raise()
	case !sameSettings || before.Address != c.Address || before.Disabled != c.Disabled, before.ownSubscriptions != c.ownSubscriptions:
		l.wake.Raise()
	}
}

// sameConnection reports whether a connection that was opened with o also suits c.
func (c *config) sameConnection(o *config) bool {
	own := func(c *config) []*fsmpb.Option {
		return slices.DeleteFunc(options(c.sw, c.Link), func(o *fsmpb.Option) bool { return slices.Contains(leadersOptions, o.Name) })
	}
	return c.Address == o.Address && (c.sameSettings(o) || sameOptions(own(c), own(o)))
}

// sameTLS reports whether two configs encrypt the link alike.
func (c *config) sameTLS(o *config) bool {
	own := func(c *config) []*fsmpb.Option {
		return slices.DeleteFunc(options(c.sw, c.Link), func(o *fsmpb.Option) bool { return !slices.Contains(tlsOptions, o.Name) })
	}
	return c.sameSettings(o) || sameOptions(own(c), own(o))
}

// sameSettings is the usual case. It allocates nothing, because every switch checks its link ten times a second.
func (c *config) sameSettings(o *config) bool {
	return sameOptions(c.sw.GetSettings(), o.sw.GetSettings()) && sameOptions(c.Link.GetSettings(), o.Link.GetSettings())
}

func sameOptions(a, b []*fsmpb.Option) bool {
	return slices.EqualFunc(a, b, func(a, b *fsmpb.Option) bool {
		return a == b || a.GetName() == b.GetName() && a.GetValue() == b.GetValue()
	})
}

// sibling reports whether the named link leads to the same switch.
func (l *link) sibling(name string) bool {
	return slices.ContainsFunc(l.config.Load().siblings, func(o *fsm.Link) bool { return o.Name == name })
}

func (l *link) priority() int32 { return l.config.Load().Priority }

// cold reports whether only the leader may open the link.
func (l *link) cold() bool { return l.config.Load().settings.Standby == Cold }
