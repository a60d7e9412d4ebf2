package certwatch

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"
)

// Watch follows the handshakes of one link. Its zero value has seen none. It is safe for concurrent use.
type Watch struct{ last atomic.Pointer[handshake] }

// handshake is one that has succeeded.
type handshake struct {
	load func() (*tls.Config, error)
	peer []*x509.Certificate
}

// Config returns the result of load, whose handshakes the Watch then follows. load must read its files each
// time, and returns nil for a link without TLS.
func (w *Watch) Config(load func() (*tls.Config, error)) (*tls.Config, error) {
	config, err := load()
	if err != nil {
		return nil, err
	}
	if config == nil {
		w.last.Store(nil)
		return nil, nil
	}
	config.VerifyConnection = func(s tls.ConnectionState) error {
		w.last.Store(&handshake{load, s.PeerCertificates})
		return nil
	}
	return config, nil
}

// Recheck reads the switch's certificate again on a new connection to an address, which it closes. After an
// error the last one still counts.
func (w *Watch) Recheck(ctx context.Context, nc net.Conn, address string) error {
	defer nc.Close()
	h := w.last.Load()
	if h == nil {
		return nil
	}
	config, err := w.Config(h.load)
	if config == nil {
		return err
	}
	host, _, _ := net.SplitHostPort(address)
	config.ServerName = cmp.Or(config.ServerName, host)
	return tls.Client(nc, config).HandshakeContext(ctx)
}

// Expiry returns the certificate that expires first: the switch's, one of its authorities, or this node's own.
// It is nil if the link has had no handshake. An error means that the next one would fail for another reason.
func (w *Watch) Expiry() (*x509.Certificate, error) {
	h := w.last.Load()
	if h == nil {
		return nil, nil
	}
	config, err := h.load()
	if config == nil {
		return nil, err
	}
	first, err := h.firstOfBestChain(config.RootCAs)
	if err != nil {
		return nil, fmt.Errorf("verify the switch's certificate: %w", err)
	}
	for _, own := range config.Certificates {
		first = slices.MinFunc([]*x509.Certificate{first, own.Leaf}, byExpiry)
	}
	return first, nil
}

// firstOfBestChain returns the certificate that ends the switch's longest-lasting chain.
func (h *handshake) firstOfBestChain(roots *x509.CertPool) (*x509.Certificate, error) {
	leaf, intermediates := h.peer[0], x509.NewCertPool()
	if time.Now().After(leaf.NotAfter) {
		return leaf, nil
	}
	for _, c := range h.peer[1:] {
		intermediates.AddCert(c)
	}
	chains, err := leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates})
	if err != nil {
		return nil, err
	}
	var firsts []*x509.Certificate
	for _, chain := range chains {
		firsts = append(firsts, slices.MinFunc(chain, byExpiry))
	}
	return slices.MaxFunc(firsts, byExpiry), nil
}

func byExpiry(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
