package proxied

import (
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
)

const (
	v1      = "PROXY TCP4 192.0.2.7 127.0.0.1 5000 1040\r\n"
	v2Start = "\r\n\r\n\x00\r\nQUIT\n"
)

func TestOnlyAProxyCanNameAClient(t *testing.T) {
	for name, c := range map[string]struct {
		proxy        bool
		sent         string
		client, data string // no client: rejected
	}{
		"version 1":    {true, v1 + "data", "192.0.2.7:5000", "data"},
		"version 2":    {true, v2Start + "\x21\x11\x00\x0c\xc0\x00\x02\x07\x7f\x00\x00\x01\x13\x88\x04\x10data", "192.0.2.7:5000", "data"},
		"health check": {true, v2Start + "\x20\x00\x00\x00data", "127.0.0.1:", "data"},
		"no header":    {true, "data", "", ""},
		"cut short":    {true, v1[:20], "", ""},
		"UDP client":   {true, v2Start + "\x21\x12\x00\x0c\xc0\x00\x02\x07\x7f\x00\x00\x01\x13\x88\x04\x10", "", ""},
		"not a proxy":  {false, v1, "127.0.0.1:", v1},
	} {
		t.Run(name, func(t *testing.T) {
			port, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			rejected := make(chan error, 2)
			l := Listen(port, func(netip.Addr) bool { return c.proxy }, func(_ string, err error) { rejected <- err })
			defer l.Close()
			dial := func() *net.TCPConn {
				conn, err := net.DialTCP("tcp", nil, port.Addr().(*net.TCPAddr))
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { conn.Close() })
				return conn
			}
			if c.client != "" && c.proxy {
				dial() // a silent connection must not hold up the next
			}
			peer := dial()
			if _, err := io.WriteString(peer, c.sent); err != nil || peer.CloseWrite() != nil {
				t.Fatalf("send: %v", err)
			}
			if c.client == "" {
				if err := <-rejected; !strings.Contains(err.Error(), "PROXY header") {
					t.Errorf("rejected with %v", err)
				}
				return
			}
			conn, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			data, err := io.ReadAll(conn)
			if client := conn.RemoteAddr().String(); err != nil || string(data) != c.data || !strings.HasPrefix(client, c.client) {
				t.Errorf("received %q from %s (%v), want %q from %s", data, client, err, c.data, c.client)
			}
		})
	}
}
