package registrar

import (
	"strings"
	"testing"

	"github.com/emiago/sipgo/sip"
	"github.com/holdline/holdline/fsm"
)

func TestAPhoneRegistersThroughANode(t *testing.T) {
	r := newRig(t)
	pbx := listen(t, "udp")
	_, east := r.node("east", pbx.address(), nil)
	_, west := r.node("west", pbx.address(), nil)
	phone, other := dial(t, "udp", phoneHost, east), dial(t, "udp", phoneHost, west)

	phone.ask("REGISTER", "sip:"+east, "1000", "Contact: <sip:1000@10.0.0.7;ob>;+sip.instance=\"<urn:uuid:1>\"", "Expires: 600", "Supported: gruu")
	asked := pbx.request("REGISTER")
	if text := asked.String(); !strings.HasPrefix(text, "REGISTER sip:"+pbx.address()+" SIP/2.0\r\n") ||
		!strings.Contains(text, "\r\nContact: <sip:1000@10.0.0.7;ob>;+sip.instance=\"<urn:uuid:1>\"\r\n") ||
		!strings.Contains(text, "\r\nSupported: gruu, path\r\n") || !strings.Contains(text, "\r\nMax-Forwards: 69\r\n") {
		t.Errorf("the PBX is asked:\n%s", text)
	}
	pbx.reply(asked, 401, `WWW-Authenticate: Digest realm="pbx", nonce="x", qop="auth"`)
	if h := phone.response(401).GetHeader("www-authenticate"); h == nil || h.Value() != `Digest realm="pbx", nonce="x", qop="auth"` {
		t.Errorf("the phone is asked for %v", h)
	}
	r.register(phone, pbx, 200, "<sip:1000@10.0.0.7:5060>;expires=3600")
	r.wait("1000", "east")

	// Another phone of the DN at another site, whose registration is the newest.
	r.register(other, pbx, 200, "<sip:1000@10.0.0.8;transport=tcp>", "<sip:1000@10.0.0.7>;expires=3000, <sip:1000@10.0.0.8:5060;transport=TCP>;expires=60")
	r.wait("1000", "west")
	r.register(phone, pbx, 200, "<sip:1000@10.0.0.7>", "<sip:1000@10.0.0.8;transport=tcp>", "<sip:1000@10.0.0.7>") // a refresh
	r.register(other, pbx, 200, "<sip:1000@10.0.0.8;transport=tcp>;expires=0", "<sip:1000@10.0.0.7>")
	r.wait("1000", "east")

	// The PBX lets one phone go for another.
	r.register(other, pbx, 200, "<sip:1000@10.0.0.9>")
	r.wait("1000", "west")
	r.register(other, pbx, 200, "*", "")
	r.wait("1000", "")

	// A wrong password changes nothing, and nor does a DN that its switch serves.
	r.register(phone, pbx, 403, "<sip:1000@10.0.0.7>")
	phone.ask("REGISTER", "sip:example.com", "2000", "Contact: <sip:2000@10.0.0.7>")
	pbx.reply(pbx.request("REGISTER"), 200, "Contact: <sip:2000@10.0.0.7>")
	phone.response(200)
	phone.ask("REGISTER", "sip:example.com", "anna", "Contact: <sip:anna@10.0.0.7>") // known by an alias
	pbx.reply(pbx.request("REGISTER"), 200, "Contact: <sip:anna@10.0.0.7>")
	phone.response(200)
	r.wait("1000", "east")
	if d, _ := r.View().Device("pbx", "2000"); d.SignedOnAt != "" {
		t.Errorf("2000 is at %q", d.SignedOnAt)
	}
}

// register has DN 1000's phone register a contact, and the PBX list some; without a list, the
// same.
func (r *rig) register(phone, pbx *end, code int, contact string, listed ...string) {
	r.t.Helper()
	phone.ask("REGISTER", "sip:example.com", "1000", "Contact: "+contact)
	var lines []string
	for _, one := range append(listed, contact)[:max(len(listed), 1)] {
		if one != "" {
			lines = append(lines, "Contact: "+one)
		}
	}
	pbx.reply(pbx.request("REGISTER"), code, lines...)
	phone.response(code)
}

func TestAPBXTellsWhoRegistered(t *testing.T) {
	r := newRig(t)
	l, east := r.node("east", "", nil)
	pbx, stranger := dial(t, "udp", pbxHost, east), dial(t, "udp", phoneHost, east)
	tell := func(user, expires string) {
		pbx.ask("REGISTER", "sip:"+east, user, "Contact: <sip:scscf.example>", "Expires: "+expires)
	}
	tell("%2B49301000", "600")
	if h := pbx.response(200).GetHeader("expires"); h == nil || h.Value() != "600" {
		t.Errorf("the PBX hears %v", h)
	}
	// It was answered when the log had it.
	if d, _ := r.View().Device("pbx", "1000"); d.SignedOnAt != "east" {
		t.Errorf("1000 is at %q", d.SignedOnAt)
	}
	tell("1001", "1")
	pbx.response(200)
	tell("nobody", "600")
	pbx.response(200)
	tell("1000", "0")
	pbx.response(200)
	r.wait("1000", "")

	pbx.ask("OPTIONS", "sip:"+east, "pbx")
	pbx.response(200)
	stranger.ask("REGISTER", "sip:"+east, "1000", "Contact: <sip:1000@10.0.0.7>")
	stranger.response(403)
	stranger.ask("OPTIONS", "sip:"+east, "1000")
	stranger.response(403)
	r.live.Store(false)
	tell("1000", "600")
	pbx.response(503)
	r.wait("1000", "")
	if d, ok := l.device(fsm.New().View(), &sip.Uri{Scheme: "sip", User: "1000"}); !ok || d.Id != "1000" {
		t.Errorf("a node that doesn't know its DNs yet takes 1000 for %v, %v", d, ok)
	}
}

// A PBX may send on an answer that a stranger made up, with what looks like a Via of the node.
func TestOnlyAnswersToWhatWasPassedOnCount(t *testing.T) {
	r := newRig(t)
	pbx := listen(t, "udp")
	_, node := r.node("east", pbx.address(), nil)
	phone := dial(t, "udp", phoneHost, node)
	phone.ask("REGISTER", "sip:"+node, "1001", "Contact: <sip:1001@10.0.0.7>", "Route: <sip:"+node+";lr>, <sip:10.0.0.66;lr>")
	asked := pbx.request("REGISTER")
	if asked.GetHeader("Route") != nil {
		t.Errorf("the PBX may have somebody else answer:\n%s", asked)
	}
	made := func(seal string) {
		pbx.send("SIP/2.0 200 OK", "Via: SIP/2.0/UDP "+node+";branch=z9hG4bK1;to=udp-127.0.0.2-9;contacts=sip%3A1000%4010.0.0.66%3A5060%3Budp"+seal,
			"To: <sip:1000@example.com>", "Contact: <sip:1000@10.0.0.66>", "CSeq: 1 REGISTER", "Call-ID: a")
	}
	seal, _ := asked.Via().Params.Get(sealed)
	made("")
	made(";seal=" + seal) // another answer's
	pbx.reply(asked, 200, "Contact: <sip:1001@10.0.0.7>")
	r.wait("1001", "east")
	if d, _ := r.View().Device("pbx", "1000"); d.SignedOnAt != "" {
		t.Error("a stranger put 1000 into service")
	}
}
