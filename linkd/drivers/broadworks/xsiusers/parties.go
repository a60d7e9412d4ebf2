package xsiusers

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/xsi"
)

// Number returns the device of an address: "tel:+15550100777;ext=1" and
// "sip:+15550100777@host;user=phone" are +15550100777, and "sip:alice@host" is alice@host.
func Number(a xsi.Address) string {
	n := a.URI
	if scheme, rest, ok := strings.Cut(n, ":"); ok && slices.Contains([]string{"tel", "sip", "sips"}, strings.ToLower(scheme)) {
		n = rest
	}
	if user, host, ok := strings.Cut(n, "@"); ok && (strings.HasPrefix(user, "+") || strings.Contains(strings.ToLower(host), ";user=phone")) {
		plain, _ := url.PathUnescape(user) // an invalid escape stays as it is
		n = cmp.Or(plain, user)
	}
	n, _, _ = strings.Cut(n, ";")
	return strings.Clone(n)
}

// DeviceOf returns the device of a party, or "" if it is unknown.
func (d *Directory) DeviceOf(p xsi.Party) string {
	switch {
	case p.UserID != "":
		return d.partyDevice(p.UserID)
	case p.Address.URI != "":
		return Number(p.Address)
	}
	return Number(p.UserDN)
}

// partyDevice is Device for the other party of a call, which any alias may name.
func (d *Directory) partyDevice(userID string) string {
	if dn := d.DN(userID); dn != "" && dn != userID && d.desks.hostOf(d.Qualified(userID)) == "" {
		return dn
	}
	return d.Device(userID)
}
