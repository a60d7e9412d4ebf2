package cstaserver

import (
	"crypto/tls"
	"io"
	"net"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/transport/raftnet/authority"
)

// Over TLS a client is known by its certificate, wherever it comes from. Who dawdles over the
// handshake, or speaks something else, holds up nobody.
func TestOverTLS(t *testing.T) {
	issue := func(a *authority.Authority, name string) (authority.Files, tls.Certificate) {
		files, err := a.Issue(t.TempDir(), name, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
		if err != nil {
			t.Fatal(err)
		}
		return files, pair
	}
	ca, err := authority.New(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	foreign, err := authority.New(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	own, _ := issue(ca, "linkd")
	_, ts1 := issue(ca, "ts1")
	_, ts2 := issue(ca, "ts2")
	_, forged := issue(foreign, "ts1")

	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	plain := func() net.Conn {
		c, err := net.Dial("tcp", ln.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	var shown []tls.Certificate
	cl := newCluster(t, "1000")
	o := Options{Strangers: clients.RefuseStrangers, MaxClients: 8, TLS: &clients.TLS{Cert: own.Cert, Key: own.Key, CA: own.CA}}
	n := serve(t, cl, o, ln, func(string) net.Conn {
		return tls.Client(plain(), &tls.Config{InsecureSkipVerify: true, Certificates: shown})
	}, auth.Known{Name: "east", Certificates: []string{"ts1"}})

	for range 20 { // more than there are places for
		slow := plain()
		defer slow.Close()
	}
	shown = []tls.Certificate{ts1}
	good := n.client(4)
	n.monitored(good, "1000")
	want := cl.calls("1000", "1", 20)
	for _, w := range want {
		if got := tell(good.next()); got != w {
			t.Fatalf("heard %s, want %s", got, w)
		}
	}
	for name, certificates := range map[string][]tls.Certificate{"another name": {ts2}, "none": nil} {
		shown = certificates
		c := n.client(4)
		c.send("0001", startMonitor("1000"))
		c.expect("0001 " + violation)
		c.closed()
		if t.Failed() {
			t.Log(name)
		}
	}
	other := plain()
	defer other.Close()
	if _, err := tls.Client(other, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{forged}}).Read(make([]byte, 1)); err == nil {
		t.Error("a certificate of another authority was taken")
	}
	http := plain()
	defer http.Close()
	if _, err := http.Write([]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []net.Conn{other, http} {
		_, _ = io.Copy(io.Discard, c) // until it is closed, which comes last
	}
	if got := n.counted("bad_input_total", "TLS handshake"); got != 2 {
		t.Errorf("%d handshakes counted as failed", got)
	}
	good.quiet()
}
