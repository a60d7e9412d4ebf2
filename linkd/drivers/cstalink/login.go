package cstalink

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
	"github.com/holdline/holdline/transport/markup"
)

// Connect is Open with the TLS handshake and the login that the settings ask for. address is the
// one that nc leads to.
func Connect(ctx context.Context, nc net.Conn, address string, o Options) (*Conn, error) {
	return connect(ctx, nc, address, o, o.loadTLS)
}

func connect(ctx context.Context, nc net.Conn, address string, o Options, loadTLS func() (*tls.Config, error)) (*Conn, error) {
	var err error
	if o.LoginFile != "" && o.Encoding == relay.BER {
		o.BERLogin, err = readBERLogin(o.LoginFile)
	} else if o.LoginFile != "" {
		o.Login, err = readLogin(o.LoginFile)
	}
	secured := nc
	if err == nil {
		secured, err = handshake(ctx, nc, address, loadTLS)
	}
	if err != nil {
		_ = nc.Close()
		return nil, err
	}
	return Open(ctx, secured, o)
}

// loadTLS returns nil for a link without TLS.
func (s *Settings) loadTLS() (*tls.Config, error) {
	if !s.TLS {
		return nil, nil
	}
	config, err := tlsfiles.Client(s.CAFile, s.CertFile, s.KeyFile)
	if err == nil {
		config.ServerName = s.ServerName
	}
	return config, err
}

// handshake secures a connection, if its link has TLS.
func handshake(ctx context.Context, nc net.Conn, address string, loadTLS func() (*tls.Config, error)) (net.Conn, error) {
	config, err := loadTLS()
	if config == nil {
		return nc, err
	}
	host, _, _ := net.SplitHostPort(address)
	config.ServerName = cmp.Or(config.ServerName, host)
	secured := tls.Client(nc, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		if errors.As(err, new(*tls.CertificateVerificationError)) {
			err = fmt.Errorf("%w; check tls_ca and tls_server_name", err)
		} else if errors.As(err, new(tls.RecordHeaderError)) {
			err = fmt.Errorf("%w; use the switch's TLS port, or remove tls = true", err)
		}
		return nil, fmt.Errorf("TLS handshake with the switch: %w", err)
	}
	return abrupt{secured}, nil
}

// abrupt closes without TLS's close_notify, which could block: a link ends with a reset.
type abrupt struct{ *tls.Conn }

func (c abrupt) Close() error { return c.NetConn().Close() }

// readLogin reads a login file. Errors never quote it.
func readLogin(file string) (string, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("read login_file: %w", err)
	}
	text, _ := csta.Text(content)
	text = strings.TrimSpace(strings.TrimPrefix(text, markup.ByteOrderMark))
	if strings.HasPrefix(text, "<?xml") {
		_, text, _ = strings.Cut(text, "?>")
	}
	if err := wellFormed(text); err != nil {
		return "", fmt.Errorf("login_file %s: %w; it must hold the XML elements for applicationSpecificInfo, with & and < escaped in values", file, err)
	}
	return strings.TrimSpace(text), nil
}

// wellFormed checks XML that consists of one or more elements.
func wellFormed(fragment string) error {
	var s markup.Scanner
	s.Begin("<x>"+fragment+"</x>", csta.MaxElements)
	s.Prolog()
	s.MixedText(func(bool) { s.Enter() })
	switch s.Epilog(); {
	case s.Err != nil:
		return errors.New(s.Err.Reason)
	case s.Elements < 2:
		return errors.New("no XML element found")
	}
	return nil
}

// Check reports a setting that does not suit the others, and a pointer to it.
func (s *Settings) Check() (field any, err error) {
	explicit := func(name string) error {
		return fmt.Errorf(`%s is sent in StartApplicationSession: set association = "explicit"`, name)
	}
	if field, err := s.checkEncoding(); err != nil {
		return field, err
	}
	switch implicit := s.Association != "explicit" && s.Encoding != relay.BER; {
	case s.LoginFile != "" && implicit:
		return &s.LoginFile, explicit("login_file")
	case s.ProtocolVersion != "" && implicit:
		return &s.ProtocolVersion, explicit("protocol_version")
	case s.CertFile != "" && s.KeyFile == "":
		return &s.CertFile, errors.New("tls_cert needs tls_key")
	case s.CertFile == "" && s.KeyFile != "":
		return &s.KeyFile, errors.New("tls_key needs tls_cert")
	}
	for _, field := range []*string{&s.CAFile, &s.CertFile, &s.ServerName} {
		if *field != "" && !s.TLS {
			return field, errors.New("this setting has no effect without TLS: set tls = true")
		}
	}
	if s.MonitorPrivate != "" {
		if err := wellFormed(s.MonitorPrivate); err != nil {
			return &s.MonitorPrivate, fmt.Errorf("monitor_private_data must be XML: %w", err)
		}
	}
	return nil, nil
}

// CheckFiles reports a file of this node that cannot be used, and a pointer to its setting.
func (s *Settings) CheckFiles() (field any, err error) {
	if s.LoginFile != "" && s.Encoding == relay.BER {
		_, err = readBERLogin(s.LoginFile)
	} else if s.LoginFile != "" {
		_, err = readLogin(s.LoginFile)
	}
	if err != nil {
		return &s.LoginFile, err
	}
	if _, err = tlsfiles.Client(s.CAFile, "", ""); err != nil {
		return &s.CAFile, err
	}
	if _, err = os.Stat(s.KeyFile); s.KeyFile != "" && err != nil {
		return &s.KeyFile, err
	}
	_, err = tlsfiles.Client(s.CAFile, s.CertFile, s.KeyFile)
	return &s.CertFile, err
}

// RefusedError is the switch's refusal of an application session.
type RefusedError struct {
	Reason string // as the switch gave it; may be empty
	denied bool   // a retry with the same settings cannot succeed, and may lock the account
}

func (e *RefusedError) Error() string {
	text := "the switch refused the application session"
	if e.Reason != "" {
		text += ": " + e.Reason
	}
	switch {
	case e.Reason == string(csta.SessionProtocolVersionNotSupported):
		text += "; check edition and protocol_version"
	case e.denied:
		text += "; check application and login_file"
	}
	return text
}

// Is makes a refused login a driver.ErrDenied, after which the link backs off for minutes.
func (e *RefusedError) Is(target error) bool {
	unexplained := e.Reason == "" || strings.HasSuffix(e.Reason, "/"+string(csta.OpGeneric)) && !strings.HasPrefix(e.Reason, string(csta.ErrorSecurity)) ||
		strings.HasPrefix(e.Reason, string(csta.ErrorUnspecified))
	return e.denied && (target == driver.ErrDenied || unexplained && target == driver.ErrDeniedWithoutReason)
}

// refused is the error for a refusal. Only a lack of resources passes by itself.
func (c *Conn) refused(reason string) error {
	busy := reason == string(csta.SessionServerResourcesBusy) || reason == string(csta.SessionMaxNumberSessions) ||
		reason == string(csta.SessionProtocolVersionNotSupported) || strings.HasPrefix(reason, string(csta.ErrorSystemResource))
	return &RefusedError{Reason: reason, denied: c.o.Login != "" && !busy}
}
