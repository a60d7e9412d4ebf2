package asterisktest

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"
)

// A phone calls, is answered, holds, and hears that the other end hung up.
func TestPhoneCalls(t *testing.T) {
	far, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	p, err := NewPhone("trunk0100", far.LocalAddr().(*net.UDPAddr).Port, t.Fatalf)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	p.Number = "5550100"
	read := func(method string) (text string, from *net.UDPAddr) {
		t.Helper()
		buf := make([]byte, 1<<16)
		_ = far.SetReadDeadline(time.Now().Add(10 * time.Second))
		n, from, err := far.ReadFromUDP(buf)
		if err != nil || !strings.HasPrefix(string(buf[:n]), method) {
			t.Fatalf("got %q, %v; want %s", buf[:n], err, method)
		}
		return string(buf[:n]), from
	}
	say := func(to *net.UDPAddr, first string, h map[string]string, more string) {
		text := fmt.Sprintf("%s\r\nVia: %s\r\nFrom: %s\r\nTo: %s\r\nCall-ID: %s\r\nCSeq: %s\r\n%s\r\n", first, h["via"], h["from"], h["to"], h["call-id"], h["cseq"], more)
		if _, err := far.WriteToUDP([]byte(text), to); err != nil {
			t.Fatal(err)
		}
	}
	l := p.Call("1001")
	invite, from := read("INVITE sip:1001@")
	if !strings.Contains(invite, "P-Asserted-Identity: <sip:5550100@") || !strings.Contains(invite, "a=sendrecv") {
		t.Errorf("dialled with %s", invite)
	}
	_, h := headers(invite)
	h["to"] += ";tag=far"
	say(from, "SIP/2.0 180 Ringing", h, "")
	say(from, "SIP/2.0 200 OK", h, "Contact: <sip:there@127.0.0.1:9>\r\n")
	if ack, _ := read("ACK sip:there@"); !strings.Contains(ack, ";tag=far") {
		t.Errorf("acknowledged with %s", ack)
	}
	l.Becomes("up")
	l.Hold(true)
	if again, _ := read("INVITE sip:there@"); !strings.Contains(again, "a=sendonly") {
		t.Errorf("held with %s", again)
	}
	if number, state := l.Where(); number != "5550100" || state != "held" {
		t.Errorf("%s is %s", number, state)
	}
	h["from"], h["to"], h["cseq"] = h["to"], h["from"], "1 BYE"
	say(from, "BYE sip:trunk0100@127.0.0.1 SIP/2.0", h, "")
	read("SIP/2.0 200 OK")
	l.Becomes("over")
}
