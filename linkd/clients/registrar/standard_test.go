package registrar

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/emiago/sipgo/sip"
)

// The syntax of RFC 3261, 7.3.1 and 25.1.
func TestContactSyntax(t *testing.T) {
	const a = "sip:a@b:5060;udp"
	for text, want := range map[string]string{
		`<sip:a@b>; expires=60`:                            a + " 1m0s",
		"<sip:a@b> ;\texpires = 60 ":                       a + " 1m0s",
		`<SIP:a@B>;Expires=0`:                              a + " 0s",
		`sip:a@b ;EXPIRES=60`:                              a + " 1m0s",
		`"A, \"B\"; <c>" <sip:a@b>;expires=60`:             a + " 1m0s",
		`<sip:a@b>;methods="INVITE, ACK";expires=60`:       a + " 1m0s",
		`<sip:a@b>;+sip.instance="<urn:u:1>";expires=60`:   a + " 1m0s",
		`<sip:a@b>;received="sip:c;expires=0"`:             a + " 10m0s",
		`<sip:a@b;expires=0>`:                              a + " 10m0s",
		`<sip:a@b>;expires=soon`:                           a + " 10m0s",
		`<sip:a@b>;expires=99999999999`:                    a + " 1193046h28m15s",
		`<sip:a@b;Transport=TCP>`:                          "sip:a@b:5060;tcp 10m0s",
		`<sip:a,c@b>;expires=1 , ?, A <sip:a@b>;expires=2`: "sip:a,c@b:5060;udp 1s " + a + " 2s",
		` * `:       "* 10m0s",
		`<sip:a@b"`: "",
	} {
		m := sip.NewResponse(200, "OK")
		m.AppendHeader(sip.NewHeader("Expires", "600"))
		m.AppendHeader(sip.NewHeader("Contact", text))
		var got []string
		for _, c := range contactsOf(m) {
			got = append(got, c.name, c.life.String())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func registerText(callID string, cseq int, contact string) string {
	return fmt.Sprintf("REGISTER sip:x SIP/2.0\r\nVia: SIP/2.0/UDP 10.0.0.7:9 ; Branch=z9hG4bK%s%d ; RPort\r\nFrom: <sip:pbx@x>;tag=1\r\n"+
		"To: <sip:1000@x>\r\nCall-ID: %[1]s\r\nCSeq: %[2]d REGISTER\r\nContact: %s\r\nContent-Length: 0\r\n\r\n", callID, cseq, contact)
}

func TestSupersededRegisters(t *testing.T) {
	// A step is Call-ID, CSeq, binding ("?" for a query), and + if it applies.
	for name, steps := range map[string]string{
		"lower CSeq":                "a3x+ a2x- a4x+",
		"retransmission":            "a1x+ a1x+ a2x+ a1x- a2x+",
		"new Call-ID each time":     "a1x+ b1x+ a1x- b1x+",
		"other binding":             "a2x+ a1y+ a2x+",
		"several in one request":    "a1x+ a1y+ b1y+ a1x+ a1y-",
		"old wildcard":              "a1*+ b1x+ a1*-",
		"registration before it":    "a1x+ b1*+ a1x-",
		"queries supersede nothing": "a2?+ a1*+ a2?- a1*+",
		"restarted sender":          "a9x+ wait a1x+",
	} {
		synctest.Test(t, func(t *testing.T) {
			h := newHistory()
			for i, step := range strings.Fields(steps) {
				if step == "wait" {
					time.Sleep(historyAge + 1)
					continue
				}
				m, err := sip.ParseMessage([]byte(registerText(step[:1], int(step[1]-'0'), "*")))
				if err != nil {
					t.Fatal(err)
				}
				if got := h.current("1000", strings.Trim(step[2:3], "?"), m); got != (step[3] == '+') {
					t.Errorf("%s: step %d (%s) applies: %v", name, i+1, step, got)
				}
			}
		})
	}
}

func TestRetransmittedUnregisterKeepsService(t *testing.T) {
	for _, proxied := range []bool{false, true} {
		r := newRig(t)
		pbx := listen(t, "udp")
		_, node := r.node("east", pbx.address(), nil)
		sender := dial(t, "udp", map[bool]string{false: pbxHost, true: phoneHost}[proxied], node)
		register := func(text string, listed ...string) {
			fmt.Fprint(sender.nc, text)
			if proxied {
				pbx.reply(pbx.request("REGISTER"), 200, listed...)
			}
			sender.response(200)
		}
		off := registerText("a", 1, "<sip:a@b>;Expires=0")
		register(off)
		register(registerText("a", 2, "<sip:a@b>"), "Contact: <sip:a@b>; expires=60")
		r.wait("1000", "east")
		register(off)
		// Registrations are committed in order, so this one follows the retransmission.
		register(strings.Replace(registerText("b", 1, "<sip:c@b>"), "sip:1000", "sip:1001", 1), "Contact: <sip:c@b>")
		r.wait("1001", "east")
		if d, _ := r.View().Device("pbx", "1000"); d.SignedOnAt != "east" {
			t.Errorf("proxied %v: a registered DN is out of service", proxied)
		}
	}
}

// RFC 5626, 5.1 and 5.3.1.
func TestOutbound(t *testing.T) {
	pbx := listen(t, "tcp")
	_, node := newRig(t).node("east", pbx.address(), nil)
	phone := dial(t, "tcp", phoneHost, node)
	const flow = `Contact: <sip:1000@10.0.0.7>;reg-id=1;+sip.instance="<urn:uuid:1>"`
	phone.ask("REGISTER", "sip:"+node, "1000", flow)
	pbx.accept()
	path := pbx.request("REGISTER").GetHeader("path").Value()
	if !strings.HasSuffix(path, ";lr;ob>") {
		t.Errorf("Path of a flow: %s", path)
	}
	for _, lines := range [][]string{{"Contact: <sip:1000@10.0.0.7>"}, {flow, "Via: SIP/2.0/TCP 10.0.0.7;branch=z9hG4bKx"}} {
		phone.ask("REGISTER", "sip:"+node, "1000", lines...)
		if path := pbx.request("REGISTER").GetHeader("path").Value(); strings.Contains(path, ";ob") {
			t.Errorf("Path for %q: %s", lines, path)
		}
	}
	_ = phone.nc.(interface{ CloseWrite() error }).CloseWrite()
	_, _ = io.Copy(io.Discard, phone.nc)
	pbx.ask("INVITE", "sip:1000@10.0.0.7", "2000", "Route: "+path)
	pbx.response(430)

	udp := dial(t, "udp", phoneHost, node)
	fmt.Fprint(udp.nc, "\x00\x01\x00\x00\x21\x12\xa4\x42transaction.")
	_ = udp.nc.SetReadDeadline(time.Now().Add(30 * time.Second))
	if n, err := udp.nc.Read(make([]byte, 64)); n != 32 {
		t.Errorf("STUN keep-alive: %d bytes, %v", n, err)
	}
}

// A burst in either direction, such as after a power cut, loses no message and no connection.
func TestRegistrationBurst(t *testing.T) {
	const burst = 2000
	pbx := listen(t, "tcp")
	_, node := newRig(t).node("east", pbx.address(), nil)
	phones := dial(t, "tcp", phoneHost, node)
	var all strings.Builder
	for n := range burst {
		all.WriteString(registerText(fmt.Sprint("c", n), 1, "<sip:a@b>"))
	}
	fmt.Fprint(phones.nc, all.String())
	pbx.accept()
	all.Reset()
	for range burst {
		all.WriteString(sip.NewResponseFromRequest(pbx.request("REGISTER"), 401, "Unauthorized", nil).String())
	}
	fmt.Fprint(pbx.nc, all.String())
	for range burst {
		phones.response(401)
	}
}

// RFC 5626, 4.2.1: the flows of one phone differ in their reg-id, and may share the contact's URI.
func TestEachOutboundFlowIsARegistrationOfItsNode(t *testing.T) {
	r := newRig(t)
	pbx := listen(t, "udp")
	var granted []string
	for i, site := range []string{"east", "west"} {
		_, node := r.node(site, pbx.address(), nil)
		phone := dial(t, "udp", phoneHost, node)
		contact := fmt.Sprintf("Contact: <sip:1000@10.0.0.7>;reg-id=%d", i+1)
		granted = append(granted, contact)
		phone.ask("REGISTER", "sip:"+node, "1000", contact)
		pbx.reply(pbx.request("REGISTER"), 200, granted...)
		r.wait("1000", site)
	}
	var nodes []string
	d, _ := r.View().Device("pbx", "1000")
	for o := range r.View().SignOns(d) {
		nodes = append(nodes, o.Node)
	}
	if got := strings.Join(nodes, " "); got != "n1 n2" {
		t.Errorf("the registrations are through the nodes %q, want both", got)
	}
}
