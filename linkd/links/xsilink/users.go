package xsilink

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/internal/userid"
	"github.com/holdline/holdline/linkd/links/driver"
)

// A DN's BroadWorks user is its user_id, if it has one. Otherwise it is NUMBER@domain or, where
// the server has no such user, the DN's only alias of the form user@domain.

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

// userID is the BroadWorks user of a device.
func (l *link) userID(device string) string {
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
	short := userID
	if l.o.Domain != "" {
		short = strings.TrimSuffix(userID, "@"+l.o.Domain)
	}
	if names, ok := l.o.State.(driver.Directory); ok {
		for _, alias := range [...]string{userid.Alias(userID), userid.Alias(short), userID} {
			if dn := names.DN(alias); dn != "" && dn != alias && slices.Contains(l.candidates(dn), userID) {
				return dn
			}
		}
		if !slices.Contains(l.candidates(short), userID) {
			short = userID // the DN of that number is another user
		}
	}
	return strings.Clone(short)
}

// partyDevice is device for the other party of a call, which any alias may name.
func (l *link) partyDevice(userID string) string {
	if names, ok := l.o.State.(driver.Directory); ok {
		if dn := names.DN(userID); dn != "" && dn != userID {
			return dn
		}
	}
	return l.device(userID)
}
