package asterisktest

import (
	"cmp"
	"crypto/md5"
	"fmt"
	"regexp"
	"strings"
)

// account is what a phone needs on a PBX that authenticates it. Its user is the phone's name.
type account struct{ domain, password string }

// request is a SIP request of a leg, and the far tag with which it was sent.
type request struct{ method, headers, body, far string }

// Register gives the phone an account and registers it for some seconds; 0 removes the registration.
// It returns when the registrar has agreed.
func (p *Phone) Register(domain, password string, seconds int) {
	l := &Leg{phone: p, to: fmt.Sprintf("sip:%s@%s", p.name, domain), target: "sip:" + domain, state: "registering"}
	l.do(func() {
		p.seq++
		p.account = account{domain, password}
		l.id, l.own, l.seq = fmt.Sprintf("register-%d", p.port), fmt.Sprintf("r%d", p.port), 2*p.seq
		p.legs[l.id] = l
		l.ask("REGISTER", fmt.Sprintf("Expires: %d\r\n", seconds), "")
	})
	l.Becomes("over")
}

var challengeParameter = regexp.MustCompile(`(realm|nonce)="([^"]*)"`)

// authenticate sends the last request again with digest credentials (RFC 3261, 22.4) if the response
// is its first challenge, and reports whether it was.
func (l *Leg) authenticate(status int, h map[string]string) bool {
	p, q := l.phone, l.last
	if status != 401 && status != 407 || p.account.password == "" || strings.Contains(q.headers, "Authorization: ") {
		return false
	}
	if q.method == "INVITE" {
		l.far = tag(h["to"])
		l.ask("ACK", "", "")
		l.far = q.far
	}
	name, challenge := "Authorization", map[string]string{}
	if status == 407 {
		name = "Proxy-Authorization"
	}
	for _, m := range challengeParameter.FindAllStringSubmatch(h["www-authenticate"]+h["proxy-authenticate"], -1) {
		challenge[m[1]] = m[2]
	}
	hash := func(parts ...string) string { return fmt.Sprintf("%x", md5.Sum([]byte(strings.Join(parts, ":")))) }
	target := cmp.Or(l.target, l.to)
	response := hash(hash(p.name, challenge["realm"], p.account.password), challenge["nonce"], "00000001", l.own, "auth", hash(q.method, target))
	l.ask(q.method, fmt.Sprintf("%s%s: Digest username=%q, realm=%q, nonce=%q, uri=%q, qop=auth, nc=00000001, cnonce=%q, response=%q\r\n",
		q.headers, name, p.name, challenge["realm"], challenge["nonce"], target, l.own, response), q.body)
	return true
}

// Address is where the phone receives SIP.
func (p *Phone) Address() string { return p.conn.LocalAddr().String() }
