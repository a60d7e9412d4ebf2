package links

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
)

// A follower stands by on the link in use: it is known to work, and has the state's call IDs. When
// that link changes, the follower keeps its old standby until the new one could replace the active
// link. Meanwhile it also tries the best links, which a new leader would choose.

// followCheck is how often a follower looks at its standbys while nothing else happens.
const followCheck = time.Second

// followed reports whether a follower should stand by on the link.
func (l *link) followed(v *fsm.State) bool {
	c := l.config.Load()
	best := func(p *fsm.Link) bool {
		return !slices.ContainsFunc(c.siblings, func(o *fsm.Link) bool { return !o.Disabled && o.Priority > p.Priority })
	}
	inUse, ok := v.Link(c.sw.Link)
	switch {
	case !ok || inUse.Disabled:
		return best(c.Link)
	case l.name == inUse.Name, best(inUse) && best(c.Link):
		return true
	case !best(c.Link) && !l.standsBy():
		return false
	}
	next := l.m.link(inUse.Name)
	return next == nil || !next.established()
}

// standsBy reports whether the link is kept as a standby, and works.
func (l *link) standsBy() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.wanted && l.hot && !l.normal.IsZero()
}

// wasEstablished is the last result of established, which is too slow for a failover.
func (l *link) wasEstablished() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.vitals.established.Load()
}

// established reports whether the link works as a standby, and has once been able to replace the
// active link. Later lapses do not count, because each new monitor lacks its anchor for a moment.
func (l *link) established() bool {
	l.mu.Lock()
	v, standing := l.vitals, !l.normal.IsZero() && !l.driven
	l.mu.Unlock()
	if standing && !v.established.Load() && l.aligned() {
		p, works := l.path(true)
		v.established.Store(works && !p.Gap)
	}
	return standing && v.established.Load()
}
