package xsilink

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/internal/userid"
)

// A DN's BroadWorks user is its user_id, if it has one. Otherwise it is NUMBER@domain or, where
// the server has no such user, the DN's only alias of the form user@domain. While the DN hosts a
// hoteling guest, the guest's user replaces it (hotdesk.go).

// candidates are the user IDs that a device may have, in the order in which they are tried.
func (l *link) candidates(device string) []string {
	aliases, explicit := userid.Split(l.o.State.Aliases(device))
	if explicit != "" {
		return []string{l.qualified(explicit)}
	}
	all := []string{l.qualified(device)}
	for _, a := range aliases {
		if userid.Resembles(a) && a != all[0] {
			all = append(all, a)
		}
	}
	if len(all) > 2 {
		return all[:1]
	}
	return all
}

func (l *link) qualified(name string) string {
	if strings.Contains(name, "@") || l.o.Domain == "" {
		return name
	}
	return name + "@" + l.o.Domain
}

// userID is the BroadWorks user that has a device's calls.
func (l *link) userID(device string) string {
	if g, ok := l.desks.guestAt(device); ok {
		return g.user
	}
	return l.ownUserID(device)
}

// ownUserID is a device's BroadWorks user, whether or not it hosts a guest.
func (l *link) ownUserID(device string) string {
	all := l.candidates(device)
	if accepted, ok := l.users.Load(device); ok && slices.Contains(all, accepted.(string)) {
		return accepted.(string)
	}
	return all[0]
}

// device is the device of a BroadWorks user: the DN that has this user ID, or else the ID without
// the switch's domain.
func (l *link) device(userID string) string {
	if userID == "" {
		return ""
	}
	userID = l.qualified(userID) // a server may omit its default domain
	if host := l.desks.hostOf(userID); host != "" {
		return host
	}
	short := userID
	if l.o.Domain != "" {
		short = strings.TrimSuffix(userID, "@"+l.o.Domain)
	}
	for _, alias := range [...]string{userid.Alias(userID), userid.Alias(short), userID} {
		if dn := l.dn(alias); dn != "" && dn != alias && slices.Contains(l.candidates(dn), userID) {
			return dn
		}
	}
	if !slices.Contains(l.candidates(short), userID) {
		short = userID // the DN of that number is another user
	}
	return strings.Clone(short)
}

// partyDevice is device for the other party of a call, which any alias may name.
func (l *link) partyDevice(userID string) string {
	if dn := l.dn(userID); dn != "" && dn != userID && l.desks.hostOf(l.qualified(userID)) == "" {
		return dn
	}
	return l.device(userID)
}

// dn is the device that has a name as its ID or as an alias; empty if there is none.
func (l *link) dn(name string) string { return l.o.state().DN(name) }

// targets are the users to which a device may be subscribed, in the order in which they are tried.
// A guest's own DN has none, because the guest's events belong to the host.
func (l *link) targets(device string) []string {
	if g, ok := l.desks.guestAt(device); ok {
		return []string{g.user}
	}
	if l.desks.hostOf(l.ownUserID(device)) != "" {
		return nil
	}
	return l.candidates(device)
}

// accept notes the user ID under which the server knows a device.
func (l *link) accept(device, user string) {
	if _, hosts := l.desks.guestAt(device); !hosts {
		l.users.Store(device, user)
	}
}
