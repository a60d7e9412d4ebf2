package xsiusers

import (
	"cmp"
	"errors"
	"sync"
)

// The errors of Reserve.
var (
	ErrChanging = errors.New("the host's or the guest's association is being changed")
	ErrTaken    = errors.New("the host or the guest has another association")
)

// Guest is a user that is logged on at a host. The zero Guest stands for none.
type Guest struct{ Agent, User string }

// desks has the associations of guests with hosts. It is safe for concurrent use.
type desks struct {
	mu       sync.Mutex
	guests   map[string]Guest  // by the host's DN
	hosts    map[string]string // DNs by the guest's user ID
	reserved map[string]bool   // hosts' DNs and guests' user IDs
}

func makeDesks() desks {
	return desks{guests: make(map[string]Guest), hosts: make(map[string]string), reserved: make(map[string]bool)}
}

func (d *desks) hostOf(user string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.hosts[user]
}

// AsGuest returns the Guest that an agent would be.
func (d *Directory) AsGuest(agent string) Guest {
	return Guest{Agent: agent, User: d.OwnUserID(cmp.Or(d.DN(agent), agent))}
}

// GuestAt returns a host's guest, if it has one.
func (d *Directory) GuestAt(host string) (Guest, bool) {
	d.desks.mu.Lock()
	defer d.desks.mu.Unlock()
	g, ok := d.desks.guests[host]
	return g, ok
}

// AgentID returns the ID of the agent at a device, which is also that agent's number.
func (d *Directory) AgentID(device string) string {
	g, _ := d.GuestAt(device)
	return cmp.Or(g.Agent, device)
}

// SetGuest replaces a host's guest.
func (d *Directory) SetGuest(host string, g Guest) {
	desks := &d.desks
	desks.mu.Lock()
	defer desks.mu.Unlock()
	delete(desks.hosts, desks.guests[host].User)
	delete(desks.guests, host)
	if g != (Guest{}) {
		desks.guests[host] = g
		desks.hosts[g.User] = host
	}
}

// Reserve gives the caller the sole right to associate or separate a host and a guest, until it calls release.
func (d *Directory) Reserve(host string, g Guest) (release func(), err error) {
	desks := &d.desks
	desks.mu.Lock()
	defer desks.mu.Unlock()
	switch {
	case desks.reserved[host], desks.reserved[g.User]:
		return nil, ErrChanging
	case cmp.Or(desks.guests[host].User, g.User) != g.User, cmp.Or(desks.hosts[g.User], host) != host:
		return nil, ErrTaken
	}
	desks.reserved[host] = true
	desks.reserved[g.User] = true
	return func() {
		desks.mu.Lock()
		defer desks.mu.Unlock()
		delete(desks.reserved, host)
		delete(desks.reserved, g.User)
	}, nil
}
