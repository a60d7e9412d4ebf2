package connlimit

import (
	"io"
	"net"
	"testing"
)

func TestHost(t *testing.T) {
	for address, want := range map[string]string{
		"10.0.0.1:80": "10.0.0.1", "[::ffff:10.0.0.1]:80": "10.0.0.1", "[2001:db8::1]:80": "2001:db8::/64", "[2001:db8::2%eth0]:81": "2001:db8::/64", "@": "@",
	} {
		if got := Host(address); got != want {
			t.Errorf("%s: got %s, want %s", address, got, want)
		}
	}
}

// Whoever takes all connections, silent or answered, loses them to others.
func TestNobodyIsShutOut(t *testing.T) {
	const most = 8
	for _, answered := range []bool{false, true} {
		under, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		l := Bounded(under, most)
		defer l.Close()
		dial := func(from string) net.Conn {
			d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
			c, err := d.DialContext(t.Context(), "tcp", l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { c.Close() })
			return c
		}
		accept := func() net.Conn {
			c, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { c.Close() })
			return c
		}
		var greedy []net.Conn
		for i := range most {
			greedy = append(greedy, dial("127.0.0."+string(rune('2'+i%2))))
			if c := accept(); answered {
				_, _ = c.Write([]byte("x"))
			}
		}
		dial("127.0.0.9")
		if from := Host(accept().RemoteAddr().String()); from != "127.0.0.9" {
			t.Errorf("answered %v: %s was let in", answered, from)
		}
		_, _ = greedy[0].Read(make([]byte, 1)) // what it was answered
		if _, err := greedy[0].Read(make([]byte, 1)); err != io.EOF && !answered {
			t.Errorf("the oldest silent one: %v", err)
		}
		dial("127.0.0.2") // has the most, or as many: its newest one leaves, and nobody else's
		dial("127.0.0.8")
		for from := ""; from != "127.0.0.8"; {
			from = Host(accept().RemoteAddr().String())
		}
		if n := len(l.(*listener).open); n != most {
			t.Errorf("%d are open, want %d", n, most)
		}
	}
}

// Somebody whom the server knows stays, however many strangers come.
func TestWhoIsKnownStays(t *testing.T) {
	l := &listener{most: 2}
	known := []*conn{{host: "ivr", l: l}, {host: "ivr", l: l}}
	for _, c := range known {
		if l.add(c) != nil {
			t.Fatal("there was room")
		}
		Keep(c)
	}
	stranger := &conn{host: "stranger", l: l}
	if leaves := l.add(stranger); leaves != stranger {
		t.Errorf("a connection from %s has to leave for a stranger", leaves.host)
	}
}
