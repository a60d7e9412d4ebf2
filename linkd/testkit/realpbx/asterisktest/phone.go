package asterisktest

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

// Phone is a SIP phone on loopback, as small as will do: it knows its calls, and does what the tests
// ask for. It sends no sound unless it is told to Talk.
type Phone struct {
	Number string     // by which others know it
	Ring   func(*Leg) // called for each call that rings; may be nil
	// EarlyMedia has it send 183 instead of 180, as many carriers do.
	EarlyMedia bool

	fail    func(string, ...any)
	name    string // of its endpoint
	port    int
	conn    *net.UDPConn
	account account

	mu      sync.Mutex
	legs    map[string]*Leg // by Call-ID
	seq     int
	news    chan struct{}
	reading sync.WaitGroup
	audio   *audio // nil: it neither talks nor listens
}

// Leg is a phone's part in one dialogue.
type Leg struct {
	phone        *Phone
	id, own, far string // Call-ID; the two tags
	to, target   string // URI that was called; the far contact
	state        string // calling, ringing, up, held or over
	invite       map[string]string
	digits       string // that the PBX has sent by SIP INFO
	seq          int
	last         request // which a challenge makes it send again
}

// NewPhone makes a phone for the PBX at a UDP port of 127.0.0.1. A wait that times out is reported to
// fail, which does not return.
func NewPhone(name string, pbx int, fail func(string, ...any)) (*Phone, error) {
	conn, err := net.DialUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}, &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: pbx})
	if err != nil {
		return nil, err
	}
	p := &Phone{fail: fail, name: name, Number: name, port: conn.LocalAddr().(*net.UDPAddr).Port, conn: conn, legs: make(map[string]*Leg), news: make(chan struct{})}
	p.reading.Go(p.read)
	return p, nil
}

// Close releases the phone's ports. It does not end its calls.
func (p *Phone) Close() {
	p.conn.Close()
	if p.audio != nil {
		p.audio.conn.Close()
	}
	p.reading.Wait()
}

func (p *Phone) read() {
	buf := make([]byte, 1<<16)
	for {
		n, err := p.conn.Read(buf)
		if err != nil {
			if strings.Contains(err.Error(), "refused") { // Asterisk was killed
				continue
			}
			return
		}
		p.mu.Lock()
		p.take(string(buf[:n]))
		close(p.news)
		p.news = make(chan struct{})
		p.mu.Unlock()
	}
}

func (p *Phone) write(text string) { _, _ = p.conn.Write([]byte(text)) }

// headers reads a message's; of several Vias the first counts, as there is no proxy.
func headers(text string) (first string, h map[string]string) {
	head, _, _ := strings.Cut(text, "\r\n\r\n")
	lines := strings.Split(head, "\r\n")
	h = make(map[string]string)
	for _, l := range lines[1:] {
		k, v, _ := strings.Cut(l, ":")
		if k = strings.ToLower(k); h[k] == "" {
			h[k] = strings.TrimSpace(v)
		}
	}
	return lines[0], h
}

func tag(party string) string {
	_, t, _ := strings.Cut(party, "tag=")
	t, _, _ = strings.Cut(t, ";")
	return t
}

func uri(party string) string {
	_, u, _ := strings.Cut(party, "<")
	u, _, _ = strings.Cut(u, ">")
	return u
}

func (p *Phone) sdp(direction string) string {
	return fmt.Sprintf("v=0\r\no=- %d 1 IN IP4 127.0.0.1\r\ns=-\r\nc=IN IP4 127.0.0.1\r\nt=0 0\r\nm=audio %d RTP/AVP 0\r\na=rtpmap:0 PCMU/8000\r\na=%s\r\n", p.seq, p.mediaPort(), direction)
}

func (p *Phone) take(text string) {
	p.noteMedia(text)
	first, h := headers(text)
	l := p.legs[h["call-id"]]
	if strings.HasPrefix(first, "SIP/2.0 ") {
		if l != nil {
			l.response(first, h)
		}
		return
	}
	method, _, _ := strings.Cut(first, " ")
	switch {
	case method == "INVITE" && l == nil:
		l = &Leg{phone: p, id: h["call-id"], own: fmt.Sprintf("t%d-%d", p.port, len(p.legs)), far: tag(h["from"]), to: uri(h["from"]), target: uri(h["contact"]), state: "ringing", invite: h}
		p.legs[l.id] = l
		l.alert(h)
		if p.Ring != nil {
			go p.Ring(l)
		}
	case l == nil:
		p.reply(h, "481 No such call", "", "")
	case method == "INVITE" && l.state == "ringing": // it comes again: the answer took too long
		l.alert(h)
	case method == "INVITE" && strings.Contains(text, "a=sendonly"): // as RFC 3264 requires
		l.answer(h, "200 OK", p.sdp("recvonly"))
	case method == "INVITE": // changes the sound
		l.answer(h, "200 OK", p.sdp("sendrecv"))
	case method == "ACK":
	case method == "CANCEL":
		l.answer(h, "200 OK", "")
		l.answer(l.invite, "487 Request Terminated", "")
		l.state = "over"
	case method == "BYE":
		l.answer(h, "200 OK", "")
		l.state = "over"
	case method == "INFO":
		l.answer(h, "200 OK", "")
		if _, signal, ok := strings.Cut(text, "Signal="); ok {
			l.digits += signal[:1]
		}
	default: // NOTIFY, OPTIONS, UPDATE
		l.answer(h, "200 OK", "")
		if method == "NOTIFY" && h["event"] == "talk" && l.state == "ringing" {
			l.answer(l.invite, "200 OK", p.sdp("sendrecv"))
			l.state = "up"
		}
		_, told, _ := strings.Cut(text, "\r\n\r\nSIP/2.0 ")
		if method == "NOTIFY" && (strings.HasPrefix(told, "180") || strings.HasPrefix(told, "200")) && l.state != "over" { // it is transferred
			l.ask("BYE", "", "")
			l.state = "over"
		}
	}
}

func (l *Leg) alert(h map[string]string) {
	if l.phone.EarlyMedia {
		l.answer(h, "183 Session Progress", l.phone.sdp("sendrecv"))
	} else {
		l.answer(h, "180 Ringing", "")
	}
}

func (l *Leg) answer(h map[string]string, status, body string) { l.phone.reply(h, status, l.own, body) }

func (p *Phone) reply(h map[string]string, status, own, body string) {
	to := h["to"]
	if tag(to) == "" && own != "" {
		to += ";tag=" + own
	}
	p.write(fmt.Sprintf("SIP/2.0 %s\r\nVia: %s\r\nFrom: %s\r\nTo: %s\r\nCall-ID: %s\r\nCSeq: %s\r\nContact: <sip:%s@127.0.0.1:%d>\r\n%s",
		status, h["via"], h["from"], to, h["call-id"], h["cseq"], p.name, p.port, content(body)))
}

func content(body string) string {
	if body == "" {
		return "Content-Length: 0\r\n\r\n"
	}
	kind := "sdp"
	if strings.HasPrefix(body, "Signal=") {
		kind = "dtmf-relay"
	}
	return fmt.Sprintf("Content-Type: application/%s\r\nContent-Length: %d\r\n\r\n%s", kind, len(body), body)
}

// ask sends a request in the leg's dialogue.
func (l *Leg) ask(method, more, body string) {
	p := l.phone
	if method != "ACK" && method != "CANCEL" {
		l.seq++
		l.last = request{method, more, body, l.far}
	}
	far := ""
	if l.far != "" {
		far = ";tag=" + l.far
	}
	identity := ""
	if p.Number != p.name {
		identity = fmt.Sprintf("P-Asserted-Identity: <sip:%s@127.0.0.1>\r\n", p.Number)
	}
	p.write(fmt.Sprintf("%s %s SIP/2.0\r\nVia: SIP/2.0/UDP 127.0.0.1:%d;rport;branch=z9hG4bK%s%d\r\nMax-Forwards: 70\r\nFrom: <sip:%s@%s>;tag=%s\r\nTo: <%s>%s\r\nCall-ID: %s\r\nCSeq: %d %s\r\nContact: <sip:%s@127.0.0.1:%d>\r\n%s%s%s",
		method, cmp.Or(l.target, l.to), p.port, l.own, l.seq, p.name, cmp.Or(p.account.domain, "127.0.0.1"), l.own, l.to, far, l.id, l.seq, method, p.name, p.port, identity, more, content(body)))
}

func (l *Leg) response(first string, h map[string]string) {
	var status int
	_, _ = fmt.Sscanf(first, "SIP/2.0 %d", &status)
	if l.authenticate(status, h) {
		return
	}
	if strings.HasSuffix(h["cseq"], "REGISTER") && status == 200 {
		l.state = "over"
	}
	if !strings.HasSuffix(h["cseq"], "INVITE") {
		return
	}
	if t := tag(h["to"]); t != "" {
		l.far = t
	}
	switch {
	case status < 200:
	case status < 300:
		l.target = uri(h["contact"])
		if l.state == "calling" {
			l.state = "up"
		}
		l.ask("ACK", "", "")
	default:
		target := l.target
		l.target = l.to
		l.ask("ACK", "", "")
		if l.target = target; l.state == "calling" {
			l.state = "over"
		}
	}
}

// Call dials a number.
func (p *Phone) Call(to string) *Leg { return p.invite(to, "") }

// Replace picks up a call that rings at another phone with a Replaces header, as BLF keys do.
func (p *Phone) Replace(l *Leg) *Leg {
	var header string
	l.do(func() { header = fmt.Sprintf("Replaces: %s;to-tag=%s;from-tag=%s\r\n", l.id, l.far, l.own) })
	return p.invite(l.phone.Number, header)
}

func (p *Phone) invite(to, more string) *Leg {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.seq++
	l := &Leg{phone: p, id: fmt.Sprintf("%s-%d-%d", p.name, p.port, p.seq), own: fmt.Sprintf("f%d-%d", p.port, p.seq), to: fmt.Sprintf("sip:%s@%s", to, p.conn.RemoteAddr()), state: "calling"}
	p.legs[l.id] = l
	l.ask("INVITE", more, p.sdp("sendrecv"))
	return l
}

// Take answers a call that rings, Decline refuses it.
func (l *Leg) Take() { l.accept("200 OK", l.phone.sdp("sendrecv"), "up") }

func (l *Leg) Decline() { l.accept("486 Busy Here", "", "over") }

func (l *Leg) accept(status, body, state string) {
	l.do(func() {
		if l.state == "ringing" {
			l.answer(l.invite, status, body)
			l.state = state
		}
	})
}

func (l *Leg) do(f func()) {
	l.phone.mu.Lock()
	defer l.phone.mu.Unlock()
	f()
}

func (l *Leg) HangUp() {
	l.do(func() {
		switch l.state {
		case "up", "held":
			l.ask("BYE", "", "")
			l.state = "over"
		case "calling":
			l.ask("CANCEL", "", "")
		}
	})
}

func (l *Leg) Hold(on bool) {
	l.do(func() {
		direction := "sendrecv"
		if l.state = "up"; on {
			l.state, direction = "held", "sendonly"
		}
		l.ask("INVITE", "", l.phone.sdp(direction))
	})
}

// Where says whose leg it is, and how it is: calling, ringing, up, held or over.
func (l *Leg) Where() (number, state string) {
	l.do(func() { number, state = l.phone.Number, l.state })
	return number, state
}

// Transfer sends the far end to a number, or to the far end of another of the phone's calls.
func (l *Leg) Transfer(to string, with *Leg) {
	l.do(func() {
		refer := fmt.Sprintf("sip:%s@%s", to, l.phone.conn.RemoteAddr())
		if with != nil {
			refer = with.to + "?Replaces=" + with.id + "%3Bto-tag%3D" + with.far + "%3Bfrom-tag%3D" + with.own
		}
		l.ask("REFER", fmt.Sprintf("Refer-To: <%s>\r\nReferred-By: <sip:%s@127.0.0.1>\r\n", refer, l.phone.name), "")
	})
}

// Await waits until a phone's legs are so.
func (p *Phone) Await(what string, ok func(legs []*Leg) bool) []*Leg {
	limit := time.After(10 * time.Second)
	for {
		p.mu.Lock()
		legs := p.live()
		news := p.news
		fine := ok(legs)
		p.mu.Unlock()
		if fine {
			return legs
		}
		select {
		case <-news:
		case <-limit:
			p.fail("phone %s: timed out waiting until %s; it has %d legs", p.name, what, len(legs))
		}
	}
}

func (p *Phone) live() (legs []*Leg) {
	for _, id := range slices.Sorted(maps.Keys(p.legs)) {
		if l := p.legs[id]; l.state != "over" {
			legs = append(legs, l)
		}
	}
	return legs
}

// Rings waits for a call, and the other end's becoming something.
func (p *Phone) Rings() *Leg {
	return in(p.Await("it rings", func(legs []*Leg) bool { return in(legs, "ringing") != nil }), "ringing")
}

func (l *Leg) Becomes(state string) {
	l.phone.Await("a call is "+state, func([]*Leg) bool { return l.state == state })
}

// Reaches waits for a state, and reports whether the leg reached it in time.
func (l *Leg) Reaches(state string, limit time.Duration) bool {
	for timeout := time.After(limit); ; {
		var reached bool
		var news chan struct{}
		if l.do(func() { reached, news = l.state == state, l.phone.news }); reached {
			return true
		}
		select {
		case <-news:
		case <-timeout:
			return false
		}
	}
}

func in(legs []*Leg, state string) *Leg {
	for _, l := range legs {
		if l.state == state {
			return l
		}
	}
	return nil
}
