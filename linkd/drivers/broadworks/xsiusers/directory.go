package xsiusers

import (
	"slices"
	"strings"
	"sync"

	"github.com/holdline/holdline/fsm/fsmpb"

	"github.com/holdline/holdline/transport/xsi"
)

// State is the part of the replicated state that describes the DNs.
type State interface {
	Kind(device string) fsmpb.DeviceKind
	Aliases(device string) []string
	// DN returns the device that has a name as its ID or as an alias, or "".
	DN(name string) string
}

// Directory has the users of one connection. It is safe for concurrent use.
type Directory struct {
	state    State
	domain   string
	packages []xsi.Package

	// accepted has the user ID under which the server knows a device.
	accepted sync.Map
	desks    desks
}

// New returns a Directory without guests. packages are the event packages of a person, calls first.
func New(state State, domain string, packages []xsi.Package) *Directory {
	return &Directory{state: state, domain: domain, packages: packages, desks: makeDesks()}
}

// IsPerson is false for the virtual users that are call centers and route points.
func (d *Directory) IsPerson(device string) bool {
	kind := d.state.Kind(device)
	return kind != fsmpb.DeviceKind_ACD && kind != fsmpb.DeviceKind_ROUTE_POINT
}

// IsRoutePoint reports whether a device is a route point.
func (d *Directory) IsRoutePoint(device string) bool {
	return d.state.Kind(device) == fsmpb.DeviceKind_ROUTE_POINT
}

// Packages returns the event packages of a device. The first one brings its calls.
func (d *Directory) Packages(device string) []xsi.Package {
	switch d.state.Kind(device) {
	case fsmpb.DeviceKind_ACD:
		return []xsi.Package{xsi.PackageCallCenterQueue}
	case fsmpb.DeviceKind_ROUTE_POINT:
		return []xsi.Package{xsi.PackageRoutePointQueue}
	}
	return d.packages
}

// PersonPackages returns the event packages of every person.
func (d *Directory) PersonPackages() []xsi.Package { return d.packages }

// DN returns the device that has a name as its ID or as an alias, or "".
func (d *Directory) DN(name string) string { return d.state.DN(name) }

// Station is DN for a person.
func (d *Directory) Station(name string) string {
	if dn := d.DN(name); dn != "" && d.IsPerson(dn) {
		return dn
	}
	return ""
}

// candidates are the user IDs that a device may have, in the order in which they are tried.
func (d *Directory) candidates(device string) []string {
	aliases, explicit := Split(d.state.Aliases(device))
	if explicit != "" {
		return []string{d.Qualified(explicit)}
	}
	all := []string{d.Qualified(device)}
	for _, a := range aliases {
		if Resembles(a) && a != all[0] {
			all = append(all, a)
		}
	}
	if len(all) > 2 {
		return all[:1]
	}
	return all
}

// Qualified adds the domain to a user ID that has none.
func (d *Directory) Qualified(name string) string {
	if strings.Contains(name, "@") || d.domain == "" {
		return name
	}
	return name + "@" + d.domain
}

// UserID is the BroadWorks user that has a device's calls.
func (d *Directory) UserID(device string) string {
	if g, ok := d.GuestAt(device); ok {
		return g.User
	}
	return d.OwnUserID(device)
}

// OwnUserID is a device's BroadWorks user, whether or not it hosts a guest.
func (d *Directory) OwnUserID(device string) string {
	all := d.candidates(device)
	if accepted := d.Accepted(device); slices.Contains(all, accepted) {
		return accepted
	}
	return all[0]
}

// Device is the device of a BroadWorks user: the DN that has this user ID, or else the ID without
// the switch's domain.
func (d *Directory) Device(userID string) string {
	if userID == "" {
		return ""
	}
	userID = d.Qualified(userID) // a server may omit its default domain
	if host := d.desks.hostOf(userID); host != "" {
		return host
	}
	short := userID
	if d.domain != "" {
		short = strings.TrimSuffix(userID, "@"+d.domain)
	}
	for _, alias := range [...]string{Alias(userID), Alias(short), userID} {
		if dn := d.DN(alias); dn != "" && dn != alias && slices.Contains(d.candidates(dn), userID) {
			return dn
		}
	}
	if !slices.Contains(d.candidates(short), userID) {
		short = userID // the DN of that number is another user
	}
	return strings.Clone(short)
}

// Targets are the users to which a device may be subscribed, in the order in which they are tried.
// A guest's own DN has none, because the guest's events belong to the host.
func (d *Directory) Targets(device string) []string {
	if g, ok := d.GuestAt(device); ok {
		return []string{g.User}
	}
	if d.desks.hostOf(d.OwnUserID(device)) != "" {
		return nil
	}
	return d.candidates(device)
}

// IsTarget is false for a host's own user while it has a guest.
func (d *Directory) IsTarget(device, user string) bool {
	g, hosts := d.GuestAt(device)
	return !hosts || d.Qualified(user) == g.User
}

// Accept notes the user ID under which the server knows a device.
func (d *Directory) Accept(device, user string) {
	if _, hosts := d.GuestAt(device); !hosts {
		d.accepted.Store(device, user)
	}
}

// Accepted returns the user ID of the last Accept, or "".
func (d *Directory) Accepted(device string) string {
	stored, _ := d.accepted.Load(device)
	user, _ := stored.(string)
	return user
}
