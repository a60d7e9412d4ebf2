package registrar

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/emiago/sipgo/sip"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/registrar/sipnet"
	"github.com/holdline/holdline/linkd/clients/signon"
)

const (
	// usualLife is that of a registration for which nobody says one.
	usualLife = time.Hour
	// maxContacts is how many of one message count.
	maxContacts = 16
	// byPBX begins the names of registrations that a PBX tells of; those of phones that
	// register through a node are their contacts, which begin with sip: or sips:. The state machine
	// recognises third-party registrations by this prefix.
	byPBX = "pbx "
)

// device is the DN of an address-of-record whose service comes from registrations, if it is one.
func (l *Listener) device(v *fsm.State, u *sip.Uri) (*fsm.Device, bool) {
	user, _, _ := strings.Cut(u.User+u.Raw(), ";") // tel:+4930123;phone-context=...
	if plain, err := url.PathUnescape(user); err == nil {
		user = plain
	}
	for _, name := range []string{user, "sip:" + user + "@" + u.Host, user + "@" + u.Host} {
		if d, ok := v.Device(l.o.Switch, name); ok {
			return d, d.ServiceFrom == fsmpb.ServiceFrom_FROM_REGISTER
		}
	}
	// A node that was just started may not know its DNs yet: the log does.
	return &fsm.Device{Switch: l.o.Switch, Id: user}, !l.d.Live()
}

func (l *Listener) who(d *fsm.Device, by string) signon.Who {
	who := signon.Who{Switch: d.Switch, DN: d.Id, By: by, From: fsmpb.ServiceFrom_FROM_REGISTER}
	if !strings.HasPrefix(by, byPBX) {
		who.Node = l.d.Node
	}
	return who
}

// told takes in a third-party REGISTER, with which a PBX says who registered, refreshed or left
// (3GPP TS 24.229, 5.4.1.7). It is answered once the log has it, so that a PBX which hears nothing
// can tell another node. One about somebody else is answered, too: a PBX may turn a phone away
// if it isn't.
func (l *Listener) told(r *sip.Request, back sipnet.Peer) {
	if !l.d.Live() {
		l.refuse(r, back, "no leader", 503, "Service Unavailable")
		return
	}
	all := contactsOf(r)
	if len(all) == 0 {
		all = contacts{{life: expiryOf(r)}}
	}
	d, ok := l.device(l.d.State(), &r.To().Address)
	expires := sip.ExpiresHeader(all[0].life / time.Second)
	answer := func() { l.answer(r, back, 200, "OK", &expires) }
	if !ok {
		l.count.registrations.WithLabelValues("unknown").Inc()
		answer()
		return
	}
	// A superseded request gets 200 as well: its first 200 may have been lost, and after an error
	// an IMS may deregister the phone.
	all = slices.DeleteFunc(all, func(c contact) bool { return !l.history.current(d.Id, c.name, r) })
	if len(all) == 0 {
		l.count.registrations.WithLabelValues("stale").Inc()
		answer()
		return
	}
	for i, c := range all {
		l.counted(c.life)
		if c.name == "*" {
			l.drop(d, byPBX, nil, answer)
		} else if i < len(all)-1 {
			l.d.Desk.Heard(l.who(d, byPBX+c.name), c.life, nil)
		} else {
			l.d.Desk.Heard(l.who(d, byPBX+c.name), c.life, answer)
		}
	}
}

func (l *Listener) counted(life time.Duration) {
	outcome := "registered"
	if life == 0 {
		outcome = "left"
	}
	l.count.registrations.WithLabelValues(outcome).Inc()
}

// answered takes in what a PBX answers to a phone that registers through this node. It lists all
// contacts of the address-of-record (RFC 3261, 10.3): those that the phone asked for are signed on
// here, and those that aren't listed are nowhere any more.
func (l *Listener) answered(r *sip.Response, asked string) {
	if r.StatusCode != 200 {
		if r.StatusCode >= 300 && r.StatusCode != 401 && r.StatusCode != 407 {
			l.count.registrations.WithLabelValues("refused").Inc()
		}
		return
	}
	to := r.To()
	if to == nil {
		return
	}
	d, ok := l.device(l.d.State(), &to.Address)
	if !ok {
		l.count.registrations.WithLabelValues("unknown").Inc()
		return
	}
	changed := "*" // the response lists all bindings
	if asked == "" {
		changed = ""
	}
	if !l.history.current(d.Id, changed, r) {
		l.count.registrations.WithLabelValues("stale").Inc()
		return
	}
	granted := contactsOf(r)
	for escaped := range strings.SplitSeq(asked, "!") {
		name, _ := url.QueryUnescape(escaped)
		life := granted.find(name)
		if name == "" {
			continue // it only asked who is registered
		}
		l.counted(life)
		if life > 0 {
			l.d.Desk.On(l.who(d, name), life)
		} else if name != "*" {
			l.d.Desk.Off(l.who(d, name))
		}
	}
	l.drop(d, "sip", granted, func() {})
}

// drop signs off who isn't listed, of those whose names begin so, and then calls done.
func (l *Listener) drop(d *fsm.Device, begin string, listed contacts, done func()) {
	var gone []string
	for o := range l.d.State().SignOns(d) {
		if strings.HasPrefix(o.By, begin) && listed.find(o.By) == 0 {
			gone = append(gone, o.By)
		}
	}
	for i, by := range gone {
		if i == len(gone)-1 { // they go into the log in this order
			l.d.Desk.Heard(l.who(d, by), 0, done)
		} else {
			l.d.Desk.Off(l.who(d, by))
		}
	}
	if len(gone) == 0 {
		done()
	}
}
