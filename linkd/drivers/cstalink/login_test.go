package cstalink

import (
	"bufio"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

func fileWith(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestRefusedLogin(t *testing.T) {
	const login = `<user xmlns="urn:pbx">cti</user><password xmlns="urn:pbx">a&amp;b</password>`
	for reason, denied := range map[string]bool{"<applError>wrong password</applError>": true, "<definedError>maxNumberSessions</definedError>": false} {
		synctest.Test(t, func(t *testing.T) {
			o := options()
			o.Association, o.ProtocolVersion, o.LoginFile = "explicit", "urn:pbx:v7", fileWith(t, "<?xml version=\"1.0\"?>\n"+login+"\n")
			near, far := net.Pipe()
			go func() {
				f := &fake{t: t, c: far, r: bufio.NewReader(far)}
				id, request := f.read()
				if !strings.Contains(request, "<applicationSpecificInfo>"+login+"</") || !strings.Contains(request, "<protocolVersion>urn:pbx:v7</") {
					t.Errorf("the link sent %s", request)
				}
				f.say(id, `<StartApplicationSessionNegResponse NS><errorCode>`+reason+`</errorCode></StartApplicationSessionNegResponse>`)
			}()
			_, err := Connect(t.Context(), near, "pbx:1", o)
			text := reason[strings.Index(reason, ">")+1 : strings.LastIndex(reason, "<")]
			if err == nil || !strings.Contains(err.Error(), text) || errors.Is(err, driver.ErrDenied) != denied {
				t.Errorf("got %v; want the reason %q and denied = %t", err, text, denied)
			}
		})
	}
}

func TestBadLoginFileIsNotQuoted(t *testing.T) {
	for _, content := range []string{"hunter2", "<password>hunter2", "<password>hunter2<</password>"} {
		s := Settings{LoginFile: fileWith(t, content)}
		if field, err := s.CheckFiles(); err == nil || field != &s.LoginFile || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", content, err)
		}
	}
}

func TestBadTLSFileNamesItsSetting(t *testing.T) {
	bad := fileWith(t, "not PEM")
	ca, cert := &Settings{TLS: true, CAFile: bad}, &Settings{TLS: true, CertFile: bad, KeyFile: bad}
	key := &Settings{TLS: true, CertFile: bad, KeyFile: bad + ".missing"}
	for s, want := range map[*Settings]*string{ca: &ca.CAFile, cert: &cert.CertFile, key: &key.KeyFile} {
		if field, err := s.CheckFiles(); err == nil || field != want {
			t.Errorf("%+v: wrong setting for %v", s, err)
		}
	}
}

func TestTLSVerifiesTheSwitch(t *testing.T) {
	server := httptest.NewTLSServer(nil) // for its certificate, which is that of example.com
	server.Close()
	ca := fileWith(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	for name, test := range map[string]struct {
		Settings
		ok bool
	}{
		"trusted":    {Settings{CAFile: ca, ServerName: "example.com"}, true},
		"wrong name": {Settings{CAFile: ca}, false},
		"unknown CA": {Settings{ServerName: "example.com"}, false},
	} {
		port, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			defer port.Close()
			if nc, err := port.Accept(); err == nil {
				defer nc.Close()
				_ = tls.Server(nc, &tls.Config{Certificates: server.TLS.Certificates}).Handshake()
			}
		}()
		nc, err := net.Dial("tcp", port.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		test.TLS = true
		if _, err := handshake(t.Context(), nc, "pbx.invalid:1", test.loadTLS); (err == nil) != test.ok {
			t.Errorf("%s: %v", name, err)
		}
		nc.Close()
	}
}
