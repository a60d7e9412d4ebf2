package syslog

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/lib/loopback"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var hello = []Message{
	{Facility: Daemon, Severity: Notice, Time: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Text: "one"},
	{Facility: Local0, Severity: Alert, Time: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Text: "zwölf"},
}

const (
	one    = "<29>1 2026-01-02T03:04:05Z - - - - - one"
	twelve = "<129>1 2026-01-02T03:04:05Z - - - - - \xef\xbb\xbfzwölf"
)

// listen serves one connection, and says what came of it.
func listen(t *testing.T, l net.Listener, serve func(net.Conn) string) <-chan string {
	t.Cleanup(func() { l.Close() })
	said := make(chan string, 1)
	go func() {
		defer close(said)
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		said <- serve(c)
	}()
	return said
}

func local(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func toTheEnd(c net.Conn) string {
	text, err := io.ReadAll(c)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// Each message is preceded by its length in octets (RFC 6587, 3.4.1; RFC 5425, 4.3).
func TestStreams(t *testing.T) {
	const want = "40 " + one + "47 " + twelve
	https := httptest.NewTLSServer(nil) // has a certificate for 127.0.0.1
	defer https.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: https.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	plain, secure := local(t), local(t)
	for url, said := range map[string]<-chan string{
		"tcp://" + plain.Addr().String():  listen(t, plain, toTheEnd),
		"tls://" + secure.Addr().String(): listen(t, tls.NewListener(secure, https.TLS), toTheEnd),
	} {
		sent, err := Server{URL: url, CA: ca}.Send(t.Context(), hello...)
		if got := <-said; sent != 2 || err != nil || got != want {
			t.Errorf("%s: %d sent, %v: got %q, want %q", url, sent, err, got, want)
		}
	}
}

func TestDatagrams(t *testing.T) {
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if sent, err := (Server{URL: "udp://" + c.LocalAddr().String()}).Send(t.Context(), hello...); sent != 2 || err != nil {
		t.Errorf("%d sent, %v", sent, err)
	}
	for _, want := range []string{one, twelve} {
		buf := make([]byte, 2048)
		n, _, err := c.ReadFrom(buf)
		if got := string(buf[:n]); err != nil || got != want {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
}

// What a server didn't read to the end counts as not sent.
func TestNotSent(t *testing.T) {
	gone, strange, silent := loopback.Address(t), local(t), local(t)
	reset := local(t)
	closed := listen(t, reset, func(c net.Conn) string {
		_ = c.(*net.TCPConn).SetLinger(0)
		return ""
	})
	never := make(chan struct{})
	waits := listen(t, silent, func(net.Conn) string { <-never; return "" })
	soon, cancel := context.WithCancel(t.Context())
	greeted := listen(t, strange, func(c net.Conn) string {
		cancel() // once the client waits for TLS's greeting, nobody wants its message any more
		return toTheEnd(c)
	})
	for url, ctx := range map[string]context.Context{
		"tcp://" + gone: t.Context(), "tcp://" + reset.Addr().String(): t.Context(), "tls://" + strange.Addr().String(): soon,
	} {
		if sent, err := (Server{URL: url}).Send(ctx, hello...); sent != 0 || err == nil || !strings.Contains(err.Error(), url) {
			t.Errorf("%d sent to %s, %v", sent, url, err)
		}
	}
	// One that has read, and just doesn't close its side, has it all.
	if sent, err := (Server{URL: "tcp://" + silent.Addr().String()}).Send(t.Context(), hello...); sent != 2 || err != nil {
		t.Errorf("%d sent to a server that doesn't close, %v", sent, err)
	}
	close(never)
	<-closed
	<-waits
	<-greeted
}
