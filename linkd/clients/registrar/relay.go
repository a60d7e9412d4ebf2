package registrar

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/fnv"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/emiago/sipgo/sip"
	"github.com/holdline/holdline/linkd/clients/registrar/sipnet"
)

// What stands in the Via of a request that is passed on, and comes back with the answer.
const (
	goesTo   = "to"       // where the answer goes
	asksWith = "contacts" // what a REGISTER is about, see register.go
	sealed   = "seal"     // that this node wrote it
)

func (l *Listener) receive(m sip.Message, from sipnet.Peer) {
	switch m := m.(type) {
	case *sip.Request:
		l.request(m, from)
	case *sip.Response:
		l.response(m, from)
	}
}

// request does with a request what follows from who sends it: a PBX's go to phones, all others
// to a PBX. So nobody can have this node send anything to anybody else.
func (l *Listener) request(r *sip.Request, from sipnet.Peer) {
	via := r.Via()
	if via == nil || r.CSeq() == nil || r.CallID() == nil || r.To() == nil || r.From() == nil {
		l.bad(from, sipnet.Unreadable, errors.New("a request lacks Via, CSeq, Call-ID, To or From"))
		return
	}
	normalise(via.Params)
	back := noteSource(via, from)
	outbound := false
	if top := r.Route(); top != nil {
		_, outbound = param(&top.Address, "ob")
	}
	phone, known := l.passedBy(r)
	switch trusted := l.o.Trusts(from.Address.Addr()); {
	case trusted && r.Method == sip.REGISTER:
		l.told(r, back)
	case trusted && known:
		l.pass(r, back, phone, phone, outbound)
	case trusted && r.Method == sip.OPTIONS:
		l.answer(r, back, 200, "OK") // it asks whether this node lives
	case trusted:
		l.say(from, "no way", "a PBX's request has no route to the phone: configure the PBX to keep the Path header of registrations (RFC 3327)", r.Method.String())
		l.refuse(r, back, "no way", 480, "Temporarily Unavailable")
	case l.registrar.IsValid():
		l.pass(r, back, back, l.next(r, from), false)
	default:
		l.say(from, "stranger", "SIP request refused: its source is not in the listener's pbxs, and no registrar is configured to forward it to", r.Method.String())
		l.refuse(r, back, "stranger", 403, "Forbidden")
	}
}

func (l *Listener) refuse(r *sip.Request, back sipnet.Peer, reason string, code int, text string) {
	l.count.refused.WithLabelValues(reason).Inc()
	l.answer(r, back, code, text)
}

// noteSource writes into a Via where its request came from (RFC 3261, 18.2.1; RFC 3581, 4), and
// says where the answer goes.
func noteSource(via *sip.ViaHeader, from sipnet.Peer) sipnet.Peer {
	ip := from.Address.Addr()
	_, asked := via.Params.Get("rport")
	if asked || via.Host != ip.String() {
		via.Params.Add("received", ip.String())
	}
	if asked {
		via.Params.Add("rport", strconv.Itoa(int(from.Address.Port())))
	}
	if asked || from.Transport != "udp" {
		return from
	}
	return sipnet.Peer{Transport: "udp", Address: netip.AddrPortFrom(ip, uint16(cmp.Or(via.Port, 5060)))}
}

// passedBy takes this node out of a request's route, and gives the phone that stood there.
func (l *Listener) passedBy(r *sip.Request) (phone sipnet.Peer, known bool) {
	for top := r.Route(); top != nil && l.isOwn(&top.Address); top = r.Route() {
		if !known { // what stands below may be anybody's
			phone, known = sipnet.ParsePeer(top.Address.User)
		}
		r.RemoveHeader(top.Name())
	}
	return phone, known
}

// next is the PBX that a phone's request goes to: the one that it names, or the registrar.
func (l *Listener) next(r *sip.Request, from sipnet.Peer) sipnet.Peer {
	if l.isOwn(&r.Recipient) { // the phone knows no other address
		r.Recipient.Host, r.Recipient.Port = l.registrar.Addr().String(), int(l.registrar.Port())
		if l.registrar.Addr().Is6() {
			r.Recipient.Host = "[" + r.Recipient.Host + "]"
		}
	}
	hop := &r.Recipient
	if top := r.Route(); top != nil {
		hop = &top.Address
	}
	to := sipnet.Peer{Transport: from.Transport, Address: l.registrar}
	if to.Transport == "tls" {
		to.Transport = "tcp"
	}
	if ip, err := netip.ParseAddr(strings.Trim(hop.Host, "[]")); err == nil && l.o.Trusts(ip) {
		to.Address = netip.AddrPortFrom(ip, l.registrar.Port())
	}
	return to
}

// pass passes on a request between a phone and a PBX. outbound says that the PBX routed it to a
// flow of RFC 5626.
func (l *Listener) pass(r *sip.Request, back, phone, to sipnet.Peer, outbound bool) {
	switch hops := r.MaxForwards(); {
	case hops == nil:
		hops := sip.MaxForwardsHeader(70)
		r.AppendHeader(&hops)
	case *hops == 0:
		l.refuse(r, back, "too many hops", 483, "Too Many Hops")
		return
	default:
		hops.Dec()
	}
	via := &sip.ViaHeader{ProtocolName: "SIP", ProtocolVersion: "2.0", Transport: strings.ToUpper(to.Transport), Host: l.d.Host, Port: l.portFor(to.Transport)}
	via.Params.Add("branch", branch(r))
	via.Params.Add(goesTo, back.String())
	switch r.Method {
	case sip.REGISTER:
		asked := contactsOf(r)
		via.Params.Add(asksWith, asked.names())
		path := l.way(phone, to.Transport)
		// Only the first hop may claim to keep the phone's flow (RFC 5626, 5.1).
		if len(r.GetHeaders("via")) == 1 && slices.ContainsFunc(asked, func(c contact) bool { return c.outbound }) {
			path = strings.TrimSuffix(path, ">") + ";ob>"
		}
		r.PrependHeader(sip.NewHeader("Path", path))
		for r.RemoveHeader("Route") { // or the PBX might pass it on, and somebody else answer for it
		}
		supportPath(r)
	case sip.INVITE, sip.SUBSCRIBE, sip.NOTIFY, sip.REFER: // may begin a dialog, which has to come this way, too
		ways := []string{l.way(phone, phone.Transport)}
		if phone.Transport == "tls" { // each side gets its own: RFC 5658
			ways = append(ways, l.way(phone, "tcp"))
		}
		if to != phone {
			slices.Reverse(ways)
		}
		r.PrependHeader(sip.NewHeader("Record-Route", strings.Join(ways, ", ")))
	}
	via.Params.Add(sealed, l.seal(via))
	r.PrependHeader(via)
	if to == phone {
		l.count.passed.WithLabelValues("phone").Inc()
		if l.port.Send(to, r) != nil {
			r.RemoveHeader(via.Name())
			if outbound { // the PBX then tries the phone's other flow (RFC 5626, 5.3.1)
				l.refuse(r, back, "phone is gone", 430, "Flow Failed")
			} else {
				l.refuse(r, back, "phone is gone", 480, "Temporarily Unavailable")
			}
		}
		return
	}
	l.count.passed.WithLabelValues("pbx").Inc()
	lost := func() {
		r.RemoveHeader(via.Name())
		l.refuse(r, back, "pbx is gone", 503, "Service Unavailable")
	}
	if l.port.Call(to, r, lost) != nil {
		lost()
	}
}

// seal is what only this node can write into a Via of its own. Without it anybody could make up an
// answer with such a Via below a PBX's: the PBX would send it on to here, where it is believed.
func (l *Listener) seal(via *sip.ViaHeader) string {
	h := hmac.New(sha256.New, l.d.Key)
	for _, name := range []string{"branch", goesTo, asksWith} {
		value, ok := via.Params.Get(name)
		fmt.Fprintf(h, "%t %q ", ok, value)
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:16])
}

func (l *Listener) portFor(transport string) int {
	if transport == "tls" {
		return l.secure
	}
	return l.plain
}

// way is the URI of this node by which a phone is reached.
func (l *Listener) way(phone sipnet.Peer, transport string) string {
	host := l.d.Host
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return fmt.Sprintf("<sip:%s@%s:%d;transport=%s;lr>", phone, host, l.portFor(transport), transport)
}

// branch names a request's transaction: a request that comes again gets the same, and so do the
// CANCEL and the ACK that belong to it (RFC 3261, 16.11).
func branch(r *sip.Request) string {
	h := fnv.New128a()
	via := r.Via()
	id, _ := via.Params.Get("branch")
	fmt.Fprintln(h, id, via.SentBy(), r.CallID().Value(), r.CSeq().SeqNo)
	return fmt.Sprintf("%s%x", sip.RFC3261BranchMagicCookie, h.Sum(nil))
}

// supportPath says for the phone that it bears a Path, or the PBX would refuse one. Asterisk
// reads the first Supported only.
func supportPath(r *sip.Request) {
	for i, h := range r.Headers() {
		if name := strings.ToLower(h.Name()); name == "supported" || name == "k" {
			if !strings.Contains(strings.ToLower(h.Value()), "path") {
				r.Headers()[i] = sip.NewHeader(h.Name(), strings.Trim(h.Value()+", path", ", "))
			}
			return
		}
	}
	r.AppendHeader(sip.NewHeader("Supported", "path"))
}

// response passes an answer back the way that its request came.
func (l *Listener) response(r *sip.Response, from sipnet.Peer) {
	via := r.Via()
	if via == nil || !l.isOwnHost(via.Host) {
		l.bad(from, sipnet.Unreadable, errors.New("a response whose top Via is not this node's"))
		return
	}
	normalise(via.Params)
	text, _ := via.Params.Get(goesTo)
	seal, _ := via.Params.Get(sealed)
	to, ok := sipnet.ParsePeer(text)
	trusted := l.o.Trusts(from.Address.Addr())
	if !ok || !hmac.Equal([]byte(seal), []byte(l.seal(via))) || !trusted && !l.o.Trusts(to.Address.Addr()) {
		l.bad(from, sipnet.Unreadable, errors.New("a response to a request that this node did not forward"))
		return
	}
	if contacts, ok := via.Params.Get(asksWith); ok && trusted {
		l.answered(r, contacts)
	}
	r.RemoveHeader(via.Name())
	_ = l.port.Send(to, r) // a phone that left needs none
}
