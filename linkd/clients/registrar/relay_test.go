package registrar

import (
	"crypto/tls"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/emiago/sipgo/sip"
	"github.com/holdline/holdline/transport/raftnet/authority"
	"github.com/prometheus/client_golang/prometheus"
)

// Calls go both ways, and all that belongs to them goes through the node, whatever the phone
// speaks.
func TestCallsGoThroughTheNode(t *testing.T) {
	ca, err := authority.New(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	files, err := ca.Issue(t.TempDir(), "n1", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	for _, transport := range []string{"udp", "tcp", "tls"} {
		t.Run(transport, func(t *testing.T) {
			r := newRig(t)
			pbx := listen(t, transport)
			l, node := r.node("east", pbx.address(), &TLS{Address: nodeHost + ":0", Cert: files.Cert, Key: files.Key})
			var phone *end
			if transport == "tls" {
				phone = dial(t, "tcp", phoneHost, l.port.TLS.Addr().String())
				phone.nc = tls.Client(phone.nc, &tls.Config{InsecureSkipVerify: true})
			} else {
				phone = dial(t, transport, phoneHost, node)
			}
			phone.ask("REGISTER", "sip:"+node, "1000", "Contact: <sip:1000@10.0.0.7>")
			pbx.accept()
			registered := pbx.request("REGISTER")
			path := registered.GetHeader("path").Value()
			pbx.reply(registered, 200, "Contact: <sip:1000@10.0.0.7>")
			phone.response(200)

			// The PBX calls.
			pbx.ask("INVITE", "sip:1000@10.0.0.7", "2000", "Route: "+path, "Contact: <sip:2000@"+pbx.address()+">")
			called := phone.request("INVITE")
			if called.Recipient.String() != "sip:1000@10.0.0.7" || called.GetHeader("route") != nil {
				t.Errorf("the phone is called with:\n%s", called)
			}
			phone.reply(called, 200, "Contact: <sip:1000@10.0.0.7>")
			answer := pbx.response(200)
			if len(answer.GetHeaders("via")) != 1 {
				t.Errorf("the PBX gets an answer with more than its own Via:\n%s", answer)
			}
			// Both hang up through the node: the PBX has the routes from the top, the phone from below.
			routes := strings.Split(strings.Join(values(answer.GetHeaders("record-route")), ", "), ", ")
			last := routes[len(routes)-1]
			if top := values(called.GetHeaders("record-route"))[0]; transport == "tls" && !strings.Contains(top, "transport=tls") {
				t.Errorf("the phone is to answer by %s", top)
			}
			phone.ask("BYE", "sip:2000@"+pbx.address(), "1000", "Route: "+routes[0], "Route: "+last)
			if bye := pbx.request("BYE"); bye.Recipient.String() != "sip:2000@"+pbx.address() || bye.GetHeader("route") != nil {
				t.Errorf("the PBX gets:\n%s", bye)
			}
			pbx.ask("BYE", "sip:1000@10.0.0.7", "2000", "Route: "+last, "Route: "+routes[0])
			phone.request("BYE")

			// The phone calls, gives up, and says thanks for the refusal, all in one transaction.
			phone.ask("INVITE", "sip:2000@"+node, "1000", "Contact: <sip:1000@10.0.0.7>")
			invite := pbx.request("INVITE")
			if top, _, _ := strings.Cut(values(invite.GetHeaders("record-route"))[0], ","); strings.Contains(top, "transport=tls") {
				t.Errorf("the PBX is to answer by %s", top)
			}
			phone.seq--
			phone.ask("CANCEL", "sip:2000@"+node, "1000")
			cancel := pbx.request("CANCEL")
			a, _ := invite.Via().Params.Get("branch")
			b, _ := cancel.Via().Params.Get("branch")
			if a != b || invite.Recipient.String() != cancel.Recipient.String() {
				t.Errorf("INVITE has branch %s and goes to %s, CANCEL %s and %s", a, &invite.Recipient, b, &cancel.Recipient)
			}

			if half, ok := phone.nc.(interface{ CloseWrite() error }); ok {
				_ = half.CloseWrite()
				_, _ = io.Copy(io.Discard, phone.nc)
				pbx.ask("INVITE", "sip:1000@10.0.0.7", "2000", "Route: "+path)
				pbx.response(480)
			}
		})
	}
}

// Whatever strangers write, it goes to a PBX or nowhere.
func TestNobodyElseIsSentAnything(t *testing.T) {
	r := newRig(t)
	pbx := listen(t, "udp")
	l, node := r.node("east", pbx.address(), nil)
	stranger, phone := dial(t, "udp", phoneHost, node), dial(t, "udp", phoneHost, node)
	victim := "<sip:udp-127.0.0.8-9@" + node + ";lr>"
	stranger.send("SIP/2.0 200 OK", "Via: SIP/2.0/UDP "+node+";branch=z9hG4bK1;to=udp-127.0.0.8-9", "Via: SIP/2.0/UDP 127.0.0.8:9", "CSeq: 1 INVITE", "Call-ID: a")
	there := "udp-" + strings.ReplaceAll(pbx.address(), ":", "-")
	stranger.send("SIP/2.0 200 OK", "Via: SIP/2.0/UDP "+node+";branch=z9hG4bK1;to="+there, "Via: SIP/2.0/UDP 127.0.0.8:9", "CSeq: 1 INVITE", "Call-ID: a")
	stranger.ask("INVITE", "sip:1000@127.0.0.8:9", "1000", "Route: "+victim, "Route: <sip:127.0.0.8:9;lr>")
	if got := pbx.request("INVITE"); got.Recipient.String() != "sip:1000@127.0.0.8:9" {
		t.Errorf("the PBX is asked for %s", &got.Recipient)
	}
	if all, err := l.d.Metrics.(*prometheus.Registry).Gather(); err != nil || all[0].GetName() != "holdline_sip_bad_input_total" || all[0].Metric[0].GetCounter().GetValue() != 2 {
		t.Errorf("want two answers refused: %v, %v", err, all)
	}
	// Not even if the PBX believes a phone's own Path.
	phone.ask("REGISTER", "sip:"+node, "1000", "Contact: <sip:1000@127.0.0.8:9>", "Path: "+victim)
	path := values(pbx.request("REGISTER").GetHeaders("path"))
	pbx.ask("INVITE", "sip:1000@127.0.0.8:9", "2000", "Route: "+strings.Join(path, ", "))
	phone.request("INVITE")
	pbx.ask("INVITE", "sip:1000@127.0.0.8:9", "2000")
	pbx.response(480)
}

func values(all []sip.Header) (out []string) {
	for _, h := range all {
		out = append(out, h.Value())
	}
	return out
}
