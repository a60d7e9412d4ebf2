package links

import (
	"context"
	"crypto/x509"
	"time"

	"github.com/holdline/holdline/linkd/links/placer/budget"
)

const (
	// CertificateWarning is how long before its expiry a certificate is reported.
	CertificateWarning = 30 * 24 * time.Hour
	// recheckEvery is how often the switch's certificate is then read again, because it may have been renewed.
	recheckEvery = time.Hour
)

// Certificate returns the first to expire of the certificates that an enabled link's next connection needs, or
// nil if none is known. An error is another reason why its handshake would fail.
func (m *Manager) Certificate(name string) (*x509.Certificate, error) {
	l := m.link(name)
	if l == nil || l.config.Load().Disabled {
		return nil, nil
	}
	return l.shown().certificates.Expiry()
}

// recheckCertificate makes a handshake beside the link's connection, if a certificate is being reported. A
// switch with cold standby or on trial may not tolerate that.
func (l *link) recheckCertificate(ctx context.Context) {
	first, err := l.m.Certificate(l.name)
	isReported := err != nil || first != nil && time.Until(first.NotAfter) < CertificateWarning
	shown := l.shown()
	c := shown.config.Load()
	if !isReported || c.settings.Standby == Cold || budget.Applies(c.sw) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.settings.ConnectTimeout)
	defer cancel()
	nc, err := l.m.sideLink(c, shown.info().Via).Dial(ctx, c.Address)
	if err == nil {
		err = shown.certificates.Recheck(ctx, nc, c.Address)
	}
	if err != nil {
		l.m.log.Debug("the switch's certificate was not read again", "link", l.name, "error", err)
	}
}
