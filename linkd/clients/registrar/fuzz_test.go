package registrar

import (
	"bytes"
	"net/netip"
	"strings"
	"testing"

	"github.com/emiago/sipgo/sip"
	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/registrar/sipnet"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/holdline/holdline/transport/lib/loopback"
	"github.com/prometheus/client_golang/prometheus"
)

// Whatever comes, from a PBX or from anybody, nothing panics.
func FuzzMessages(f *testing.F) {
	for _, text := range []string{
		"REGISTER sip:127.0.0.1 SIP/2.0\nVia: SIP/2.0/UDP 10.0.0.7;branch=z9hG4bK1;rport\nFrom: <sip:1000@a>;tag=1\nTo: sip:1000@a\nCall-ID: a\nCSeq: 1 REGISTER\nContact: <sip:1000@10.0.0.7>;expires=60, *\nExpires: 9\n\n",
		"INVITE tel:+4930 SIP/2.0\nv: SIP/2.0/UDP [::1]:5060, SIP/2.0/TCP b\nf: a <sip:a@b>\nt: <tel:+4930>\ni: a\nCSeq: 1 INVITE\nRoute: <sip:udp-127.0.0.2-9@127.0.0.1;lr>, <sip:b;lr>\nSupported: a\nMax-Forwards: 0\n\nv=0",
		"SIP/2.0 200 OK\nVia: SIP/2.0/UDP 127.0.0.1;to=udp-127.0.0.2-9;contacts=sip%3A1000%40a!%2A\nVia: SIP/2.0/UDP b\nTo: <sip:1000@a>\nContact: <sip:1000@a>;expires=0\nCSeq: 1 REGISTER\n\n",
	} {
		f.Add([]byte(strings.ReplaceAll(text, "\n", "\r\n")))
	}
	sockets, err := sipnet.Listen(loopback.Address(f), "")
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(sockets.Close)
	var log bytes.Buffer
	l, err := New(Options{Name: "phones", Switch: "pbx", PBXs: []string{pbxHost}, Registrar: pbxHost + ":9"}, sockets, Deps{
		Host: nodeHost, State: fsm.New().View, Live: func() bool { return true }, Metrics: prometheus.NewRegistry(), Logger: hclog.New(&hclog.LoggerOptions{Output: &log}),
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		l.d.Notices = connlimit.NewNotices(10)
		if m, err := sip.ParseMessage(data); err == nil && m.Via() != nil {
			if r, ok := m.(*sip.Response); ok { // as if it answered what was passed on
				r.Via().Params.Add(sealed, l.seal(r.Via()))
				data = []byte(r.String())
			}
		}
		for _, host := range []string{phoneHost, pbxHost} {
			l.port.Datagram(data, sipnet.Peer{Transport: "udp", Address: netip.MustParseAddrPort(host + ":9")})
		}
		if strings.Contains(log.String(), "cannot be processed") {
			t.Fatal(log.String())
		}
		log.Reset()
	})
}
