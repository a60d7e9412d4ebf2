package diagnose

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/links"
)

func TestLinkCertificateIsANoteUntilItHasExpired(t *testing.T) {
	for days, want := range map[int]string{40: "", 10: finding.OK, -1: finding.Degraded} {
		d := &Checks{
			Config: new(config.Config),
			Links:  func() []links.LinkInfo { return []links.LinkInfo{{Name: "a"}} },
			LinkCertificate: func(string) (*x509.Certificate, error) {
				return &x509.Certificate{NotAfter: time.Now().AddDate(0, 0, days)}, nil
			},
		}
		got := ""
		for _, f := range d.linkCertificates() {
			got += f.Health
		}
		if got != want {
			t.Errorf("%d days left: health %q, want %q", days, got, want)
		}
	}
}
