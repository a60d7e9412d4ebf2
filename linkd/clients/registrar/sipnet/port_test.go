package sipnet

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/emiago/sipgo/sip"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestPeers(t *testing.T) {
	for text, address := range map[string]string{"udp-10.0.0.7-5060": "10.0.0.7:5060", "tls-2001_db8__1-50000": "[2001:db8::1]:50000"} {
		p, ok := ParsePeer(text)
		if !ok || p.Address != netip.MustParseAddrPort(address) || p.String() != text {
			t.Errorf("%s is read as %v, %v", text, p, ok)
		}
	}
	for _, text := range []string{"", "udp-10.0.0.7", "ws-10.0.0.7-1", "udp-10.0.0.7-0", "udp-10.0.0.7-65536", "udp-example.com-1", "udp-fe80__1%1-1", "1000"} {
		if p, ok := ParsePeer(text); ok {
			t.Errorf("%q is read as %v", text, p)
		}
	}
}

// What a proxy doesn't change goes on as it came.
func TestMessagesAreLeftAsTheyAre(t *testing.T) {
	text := strings.ReplaceAll(`INVITE sip:+49301000;phone-context=x@example.com:5070;user=phone;lr SIP/2.0
Via: SIP/2.0/UDP 10.0.0.7:5060;branch=z9hG4bKa;rport
Via: SIP/2.0/TCP [2001:db8::1]:5062;branch=z9hG4bKb;received=2001:db8::1
Max-Forwards: 69
f: "A \"B\" <c>"  <sip:1000@example.com;x=%22>;tag=a;b="c;d,e"
t: sip:1001@example.com;tag=1
m: <sip:1000@10.0.0.7;transport=udp;ob>;+sip.instance="<urn:uuid:1>";expires=60, *
i: a@b
CSeq: 007  INVITE
Authorization: Digest username="1000", realm="a, b", uri="sip:example.com", response="0123"
Supported:
X-Umlaut: Grüße
Content-Length: 8

v=0
a=b
`, "\n", "\r\n")
	text = text[:len(text)-2]
	text = strings.Replace(text, "Supported:\r", "Supported: \r", 1)
	p := New(&Sockets{}, Options{
		Receive: func(m sip.Message, _ Peer) {
			if got := m.String(); got != text {
				t.Errorf("got:\n%s\nwant:\n%s", got, text)
			}
		},
		Bad: func(_ Peer, reason string, err error) { t.Errorf("%s: %v", reason, err) },
	})
	p.Datagram([]byte(text), Peer{})
}

// bubble has a port without sockets and a peer that is connected to it, and notes complaints.
func bubble(t *testing.T, test func(p *Port, peer net.Conn, s *stream, bad *[]string, received *int)) {
	synctest.Test(t, func(t *testing.T) {
		var bad []string
		received := 0
		p := New(&Sockets{}, Options{
			Receive: func(sip.Message, Peer) { received++ },
			Bad:     func(_ Peer, reason string, _ error) { bad = append(bad, reason) },
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer p.tasks.Wait()
		defer cancel()
		p.ctx = ctx
		ours, theirs := net.Pipe()
		defer theirs.Close()
		s := p.begin(Peer{"tcp", netip.MustParseAddrPort("10.0.0.7:1")}, ours)
		test(p, theirs, s, &bad, &received)
	})
}

const options = "OPTIONS sip:a@b SIP/2.0\r\nVia: SIP/2.0/TCP a;branch=z9hG4bK1\r\nContent-Length: 0\r\n\r\n"

// A connection may be silent for long, but not within a message, however slowly it drips.
func TestAMessageHasToComeToItsEnd(t *testing.T) {
	bubble(t, func(_ *Port, peer net.Conn, s *stream, bad *[]string, received *int) {
		send := func(text string) error {
			_, err := peer.Write([]byte(text))
			return err
		}
		for _, text := range []string{options, options[:20], options[20:] + options, "\r\n"} {
			time.Sleep(messageLimit - 1)
			if err := send(text); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		time.Sleep(24 * time.Hour)
		pong := make([]byte, 9)
		if err := send("\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		if n, err := peer.Read(pong); err != nil || string(pong[:n]) != "\r\n" {
			t.Errorf("a ping is answered with %q, %v", pong[:n], err)
		}
		if *received != 3 || len(*bad) != 0 {
			t.Errorf("%d messages received, complained about %v", *received, *bad)
		}
		for i := range len(options) {
			if send(options[i:i+1]) != nil {
				break
			}
			time.Sleep(time.Second)
		}
		synctest.Wait()
		if *received != 3 || len(*bad) != 1 || (*bad)[0] != TooSlow || s.ctx.Err() == nil {
			t.Errorf("of one that drips: %d messages received, complained about %v", *received, *bad)
		}
	})
}

// A burst is queued up to a limit. Beyond it messages are rejected, and the connection stays.
func TestFullQueueKeepsTheConnection(t *testing.T) {
	bubble(t, func(p *Port, peer net.Conn, s *stream, bad *[]string, _ *int) {
		m := sip.NewResponse(200, "OK")
		m.SetBody(make([]byte, 1000))
		size, queued := len(text(m)), 0
		for p.Send(s.peer, m) == nil {
			queued += size
		}
		if queued < phoneBacklog-size || queued > phoneBacklog+maxWrite+size || len(*bad) != 1 || (*bad)[0] != TooSlow {
			t.Errorf("%d bytes queued, complaints %v", queued, *bad)
		}
		if _, err := io.CopyN(io.Discard, peer, int64(queued)); err != nil {
			t.Fatal(err)
		}
		if err := p.Send(s.peer, m); err != nil {
			t.Errorf("after the burst: %v", err)
		}
	})
}

func TestPeerThatStopsReadingIsDisconnected(t *testing.T) {
	bubble(t, func(p *Port, _ net.Conn, s *stream, bad *[]string, _ *int) {
		lost := 0
		for range 3 { // the first is being written, the others are queued
			if err := p.Call(s.peer, sip.NewResponse(200, "OK"), func() { lost++ }); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		synctest.Sleep(writeLimit + 1)
		if err := p.Send(s.peer, sip.NewResponse(200, "OK")); !errors.Is(err, ErrGone) || lost != 2 || len(*bad) != 1 {
			t.Errorf("%v, %d lost, complaints %v", err, lost, *bad)
		}
	})
}

// Each ping gets one pong, wherever TCP cuts the stream. Line ends in a message are no pings.
func TestPingsBetweenMessages(t *testing.T) {
	withBody := strings.Replace(options, "Length: 0", "Length: 4", 1) + ping
	sent := options + ping + withBody + pong + options + ping
	for at := 1; at < len(sent); at++ {
		bubble(t, func(_ *Port, peer net.Conn, s *stream, bad *[]string, received *int) {
			got := make(chan []byte)
			go func() {
				all, _ := io.ReadAll(peer)
				got <- all
			}()
			_, _ = peer.Write([]byte(sent[:at]))
			_, _ = peer.Write([]byte(sent[at:]))
			synctest.Sleep(2 * messageLimit)
			open := s.ctx.Err() == nil
			s.end()
			if all := <-got; string(all) != pong+pong || *received != 3 || len(*bad) != 0 || !open {
				t.Errorf("cut at %d: response %q, %d messages, complaints %v, open %v", at, all, *received, *bad, open)
			}
		})
	}
}

// The transaction ID, addresses and attribute values are those of RFC 5769, 2.2 and 2.3.
func TestSTUNKeepAlive(t *testing.T) {
	const id = "2112a442b7e7a701bc34d686fa87dfae"
	request, _ := hex.DecodeString("00010000" + id)
	for from, want := range map[string]string{
		"192.0.2.1:32853": "0101000c" + id + "002000080001a147e112a643",
		"[2001:db8:1234:5678:11:2233:4455:6677]:32853": "01010018" + id + "002000140002a1470113a9faa5d3f179bc25f4b5bed2b9d9",
	} {
		response := stunResponse(request, netip.MustParseAddrPort(from))
		if got := hex.EncodeToString(response); got != want {
			t.Errorf("%s: got %s, want %s", from, got, want)
		}
		if !isSTUN(response) || stunResponse(response, netip.MustParseAddrPort(from)) != nil {
			t.Errorf("%s: a response must be recognised and ignored", from)
		}
	}
	if !isSTUN(request) || isSTUN(request[:19]) || isSTUN([]byte(options)) {
		t.Error("STUN and SIP are confused")
	}
}

// What can't be read is counted, and the next message is heard.
func TestBadInput(t *testing.T) {
	bubble(t, func(p *Port, peer net.Conn, _ *stream, bad *[]string, received *int) {
		for _, text := range []string{"\r\n", "garbage", "OPTIONS sip:a@b SIP/2.0\r\nContent-Length: -1\r\n\r\n", options} {
			p.Datagram([]byte(text), Peer{})
		}
		if len(*bad) != 2 || *received != 1 {
			t.Errorf("of datagrams: %d messages received, complained about %v", *received, *bad)
		}
		_, err := peer.Write([]byte(options[:25]))
		sent := 0
		for ; err == nil; sent++ { // a message without an end
			_, err = peer.Write([]byte("X: " + strings.Repeat("x", 1019) + "\r\n"))
		}
		synctest.Wait()
		if len(*bad) != 3 || (*bad)[2] != Unreadable || sent > maxMessage>>10+1 {
			t.Errorf("%d KiB were taken, complained about %v", sent, *bad)
		}
	})
}

// What another reads as two messages isn't handed on, nor what follows it.
func TestNoMessageHidesAnother(t *testing.T) {
	for _, hidden := range []string{
		"Content-Length: 3000\r\n", "l: 3000\r\n", "Content-Length: 0\r\n",
		"X: y\nContent-Length: 3000\r\n", "X: y\rContent-Length: 3000\r\n", "X: y\n\nOPTIONS sip:a@b SIP/2.0\r\n",
		"Via: SIP/2.0/TCP b;a=\nb\r\n",
	} {
		bubble(t, func(p *Port, peer net.Conn, s *stream, bad *[]string, received *int) {
			line := strings.Index(options, "Content-Length")
			text := options[:line] + hidden + options[line:]
			p.Datagram([]byte(text), Peer{})
			_, _ = peer.Write([]byte(text + options))
			synctest.Wait()
			if *received != 0 || len(*bad) != 2 || s.ctx.Err() == nil {
				t.Errorf("%q: %d messages received, complained about %v", hidden, *received, *bad)
			}
		})
	}
	bubble(t, func(p *Port, _ net.Conn, _ *stream, bad *[]string, received *int) {
		p.Datagram([]byte(strings.Replace(options, "sip:a@b", "sip:a@b;c=\nContent-Length:9\nX:", 1)), Peer{})
		if *received != 0 || len(*bad) != 1 {
			t.Errorf("in the first line: %d messages received, complained about %v", *received, *bad)
		}
	})
}
