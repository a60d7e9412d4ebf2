package syslog

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// farewell is how long a server may take to close a connection after all was said.
const farewell = time.Second

// Server is where messages go.
type Server struct {
	URL string // udp://host:port, tcp://host:port or tls://host:port
	CA  string // for tls: PEM file with the authority that signed its certificate; empty: the host's count
}

// Check says why messages can't be sent, without trying.
func (s Server) Check() error {
	_, err := s.secure()
	return err
}

func (s Server) secure() (*tls.Config, error) {
	if s.CA == "" {
		return nil, nil
	}
	roots, err := tlsfiles.Authorities(s.CA)
	return &tls.Config{RootCAs: roots}, err
}

// Send sends messages, and says how many of them went out: the next ones may be sent again. A
// connection is opened for them and closed again, so that what it says is of now: one that was
// kept would swallow the first message after the server went away.
func (s Server) Send(ctx context.Context, messages ...Message) (sent int, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("send to the syslog server %s: %w", s.URL, err)
		}
	}()
	network, address, _ := strings.Cut(s.URL, "://")
	if network == "udp" {
		return datagrams(ctx, address, messages)
	}
	dial := new(net.Dialer).DialContext
	if network == "tls" {
		trust, err := s.secure()
		if err != nil {
			return 0, err
		}
		dial = (&tls.Dialer{Config: trust}).DialContext
	}
	c, err := dial(ctx, "tcp", address)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })()
	var frames strings.Builder
	for _, m := range messages {
		text := m.String()
		fmt.Fprintf(&frames, "%d %s", len(text), text)
	}
	if _, err := io.WriteString(c, frames.String()); err != nil {
		return 0, err
	}
	// Nobody answers in syslog. But a server that has read to the end closes its side, and one
	// that has gone meanwhile resets the connection.
	if err := c.(interface{ CloseWrite() error }).CloseWrite(); err != nil {
		return 0, err
	}
	_ = c.SetReadDeadline(time.Now().Add(farewell))
	if ctx.Err() != nil { // its own deadline may have been the earlier one
		return 0, ctx.Err()
	}
	_, err = io.Copy(io.Discard, c)
	switch {
	case ctx.Err() != nil:
		return 0, ctx.Err()
	case err == nil, errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, io.ErrUnexpectedEOF) /* closed without TLS's goodbye */ :
		return len(messages), nil
	}
	return 0, err
}

func datagrams(ctx context.Context, address string, messages []Message) (sent int, err error) {
	c, err := (&net.Dialer{}).DialContext(ctx, "udp", address)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	for _, m := range messages {
		if _, err := io.WriteString(c, m.String()); err != nil {
			return sent, err
		}
		sent++
	}
	return sent, nil
}
