package registrar

import (
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/emiago/sipgo/sip"
)

// contact is a binding of an address-of-record.
type contact struct {
	name     string // the URI in comparable form; "*": all bindings
	life     time.Duration
	outbound bool   // it has a reg-id (RFC 5626)
	regID    uint32 // 0: none, or an invalid one
}

// flowMark precedes the reg-id in a binding's name.
const flowMark = ";reg-id="

// binding names a proxied registration. An outbound phone may register one URI through two nodes, and its
// flows then differ only in their reg-id.
func (c contact) binding() string {
	if c.regID == 0 {
		return c.name
	}
	return fmt.Sprint(c.name, flowMark, c.regID)
}

type contacts []contact

// expiryOf reads a message's Expires header.
func expiryOf(m sip.Message) time.Duration {
	if h := m.GetHeaders("expires"); len(h) > 0 {
		return seconds(h[0].Value(), usualLife)
	}
	return usualLife
}

// contactsOf reads a message's contacts and skips malformed ones. The library's parser is not
// used: it rejects white space and quoted separators that RFC 3261, 25.1 allows.
func contactsOf(m sip.Message) (all contacts) {
	usual := expiryOf(m)
	for _, h := range m.GetHeaders("contact") {
		for _, text := range split(h.Value(), ',') {
			if c, ok := parseContact(text, usual); ok && len(all) < maxContacts {
				all = append(all, c)
			}
		}
	}
	return all
}

func parseContact(text string, usual time.Duration) (c contact, ok bool) {
	parts := split(text, ';')
	address := parts[0]
	if inner, bracketed := strings.CutSuffix(address, ">"); bracketed {
		address = strings.TrimSpace(inner[strings.LastIndexByte(inner, '<')+1:])
	}
	var u sip.Uri
	if strings.ContainsAny(address, `<>"`) || sip.ParseUri(address, &u) != nil {
		return c, false
	}
	c = contact{name: nameOf(&u), life: usual}
	for _, p := range parts[1:] {
		switch name, value, _ := strings.Cut(p, "="); strings.ToLower(strings.TrimSpace(name)) {
		case "expires":
			c.life = seconds(value, usual)
		case "reg-id":
			c.outbound = true
			if id, err := strconv.ParseUint(strings.TrimSpace(value), 10, 32); err == nil {
				c.regID = uint32(id)
			}
		}
	}
	return c, true
}

// split cuts a header value at each separator outside quotes and angle brackets, and trims
// the parts.
func split(text string, separator byte) (parts []string) {
	var closing byte
	begin := 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case closing == '"' && c == '\\':
			i++
		case closing != 0:
			if c == closing {
				closing = 0
			}
		case c == '"':
			closing = '"'
		case c == '<':
			closing = '>'
		case c == separator:
			parts, begin = append(parts, strings.TrimSpace(text[begin:i])), i+1
		}
	}
	return append(parts, strings.TrimSpace(text[begin:]))
}

// normalise trims parameters and puts their names in lower case (RFC 3261, 7.3.1), because the
// library compares them literally.
func normalise(params sip.HeaderParams) {
	for i, p := range params {
		params[i] = sip.HeaderKV{K: strings.ToLower(strings.TrimSpace(p.K)), V: strings.TrimSpace(p.V)}
	}
}

// param returns a URI parameter, whose name is case-insensitive (RFC 3261, 19.1.4).
func param(u *sip.Uri, name string) (value string, ok bool) {
	for _, p := range u.UriParams {
		if strings.EqualFold(p.K, name) {
			return p.V, true
		}
	}
	return "", false
}

// seconds reads delta-seconds. Larger values count as 2^32-1 (RFC 3261, 10.2.1.1).
func seconds(text string, usual time.Duration) time.Duration {
	n, err := strconv.ParseUint(strings.TrimSpace(text), 10, 32)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		return usual
	}
	return time.Duration(n) * time.Second
}

// nameOf is a contact's URI as it is compared: a registrar may write it otherwise than the phone.
func nameOf(u *sip.Uri) string {
	if u.Wildcard {
		return "*"
	}
	port, transport := u.Port, "udp"
	if text, ok := param(u, "transport"); ok {
		transport = strings.ToLower(text)
	}
	if port == 0 {
		port = 5060
		if u.IsEncrypted() || transport == "tls" {
			port = 5061
		}
	}
	return fmt.Sprintf("%s:%.100s@%.100s:%d;%.10s", u.Scheme, u.User, strings.ToLower(u.Host), port, transport)
}

// names writes down the contacts so that they fit into a Via.
func (all contacts) names() string {
	var out []string
	for _, c := range all {
		out = append(out, url.QueryEscape(c.binding()))
	}
	return strings.Join(out, "!")
}

// find returns the life of a binding, or 0. A registrar without SIP outbound may omit the reg-id.
func (all contacts) find(binding string) time.Duration {
	uri, _, _ := strings.Cut(binding, flowMark)
	for _, c := range all {
		if binding == c.binding() || binding == c.name || uri == c.binding() {
			return c.life
		}
	}
	return 0
}
