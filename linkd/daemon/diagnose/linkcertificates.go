package diagnose

import (
	"fmt"
	"time"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/transport/api/apipb"
)

// linkCertificates checks the certificates of the node's links. Until one has expired, the finding is a note,
// because the link still survives a reconnection.
func (d *Checks) linkCertificates() (out []*apipb.Finding) {
	if d.LinkCertificate == nil {
		return nil
	}
	for _, l := range d.Links() {
		first, err := d.LinkCertificate(l.Name)
		health := finding.Degraded
		var text string
		switch {
		case err != nil:
			text = fmt.Sprintf("cannot reconnect link %s with its certificates: %v", l.Name, err)
		case first == nil || time.Until(first.NotAfter) >= links.CertificateWarning:
			continue
		case time.Now().After(first.NotAfter):
			text = fmt.Sprintf("cannot reconnect link %s: the certificate %q expired on %s", l.Name, first.Subject, first.NotAfter.UTC().Format(time.DateOnly))
		default:
			health = finding.OK
			text = fmt.Sprintf("needs the certificate %q for link %s, which expires on %s", first.Subject, l.Name, first.NotAfter.UTC().Format(time.DateOnly))
		}
		todo := "renew it at switch " + l.Switch + ", or in that node's tls_ca or tls_cert; then run linkd reload there"
		out = append(out, finding.CertificateEnds.New(health, l.Name+"@"+d.Config.Node.ID, todo, "%s", text))
	}
	return out
}
