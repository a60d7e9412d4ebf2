package clients

import (
	"context"
	"crypto/tls"
	"fmt"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/clients/internal/liveness"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// TLS are the PEM files with which a listener speaks TLS. Changed files are read again at
// the next handshake. With an authority clients are asked for a certificate of it: who shows
// one is known by its names, who shows none by its address.
type TLS struct {
	Cert string `hcl:"cert,required"`
	Key  string `hcl:"key,required"`
	CA   string `hcl:"ca" form:"text"`
}

// Check says why a listener can't use the files.
func (t TLS) Check() error {
	_, err := t.read()
	return err
}

func (t TLS) files() []string {
	if t.CA == "" {
		return []string{t.Cert, t.Key}
	}
	return []string{t.Cert, t.Key, t.CA}
}

// read gives what the files hold now.
func (t TLS) read() (*tls.Config, error) {
	own, err := tlsfiles.Pair(t.Cert, t.Key)
	if err != nil {
		return nil, err
	}
	c := &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{own}, SessionTicketsDisabled: true} // a resumed session would outlive its authority
	if t.CA != "" {
		c.ClientAuth = tls.VerifyClientCertIfGiven
		if c.ClientCAs, err = tlsfiles.Authorities(t.CA); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// Follow reads the files, and again when they change.
func (t TLS) Follow(log hclog.Logger) (*tlsfiles.Latest[*tls.Config], error) {
	return tlsfiles.Follow(log, t.read, t.files()...)
}

// secure follows the listener's TLS files, if it has some.
func (l *Listener) secure() (err error) {
	if t := l.o.TLS; t != nil {
		if l.tls, err = t.Follow(l.log); err != nil {
			return fmt.Errorf("listener %q: %w", l.place.Name, err)
		}
	}
	return nil
}

// ReadTLS looks now whether the TLS files changed, and logs what came of it; else that
// happens at the next handshake.
func (l *Listener) ReadTLS() {
	if l.tls != nil {
		l.tls.Now()
	}
}

// handshake goes through TLS's, if the listener speaks that, and notes the names in the
// client's certificate. It ends when the connection's place is needed.
func (c *Conn) handshake() error {
	secured, ok := c.nc.(*tls.Conn)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.tasks.ctx, liveness.HandshakeLimit)
	defer cancel()
	c.tasks.running.Go(func() {
		select {
		case <-c.slot.evicted:
			cancel()
		case <-ctx.Done():
		}
	})
	err := secured.HandshakeContext(ctx)
	select {
	case <-c.slot.evicted:
		return errEvicted
	case <-c.tasks.ctx.Done():
		return errShutdown
	default:
	}
	if err != nil {
		c.Bad("TLS handshake", err)
		return fmt.Errorf("%w: TLS handshake: %w", ErrBad, err)
	}
	if shown := secured.ConnectionState().PeerCertificates; len(shown) > 0 {
		c.Peer.Certificates = tlsfiles.Names(shown[0])
	}
	return nil
}
