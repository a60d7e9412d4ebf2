package setup

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/holdline/holdline/linkd/config"
)

// checkCertificate reports whether the server certificate in body, if there is one, suits the node.
// Otherwise it notes that the node needs its own. body is within the block top.
func (d *derivation) checkCertificate(top *hclwrite.Block, body *hclwrite.Body) (suits bool) {
	cert := config.Certificate{
		Block: strings.Join(append([]string{top.Type()}, top.Labels()...), " "),
		Cert:  get(body, "cert"),
		Key:   get(body, "key"),
		Host:  config.AdvertisedHost(cmp.Or(get(body, "address"), get(top.Body(), "address")), d.node.host),
	}
	if cert.Cert == "" || d.layout.inPlace || cert.Mismatch() == "" {
		return true
	}
	cert.Cert = filepath.Join(d.node.dir, d.nameFor(top, "cert"))
	cert.Key = filepath.Join(d.node.dir, d.nameFor(top, "key"))
	d.node.missingCertificates = append(d.node.missingCertificates, cert)
	return false
}

// printMissingCertificates lists the files that the operator must add before the nodes can start.
func (r *run) printMissingCertificates(l *layout) {
	var missing []config.Certificate
	for _, n := range l.written() {
		missing = append(missing, n.missingCertificates...)
	}
	if len(missing) == 0 {
		return
	}
	r.printf("A certificate that does not name a new host is not copied, because clients would reject it there.\n")
	r.printf("First issue these certificates and keys (docs/guides/security.md). The nodes do not start without them:\n")
	for _, c := range missing {
		r.printf("  # %s on %s: %s and %s\n", c.Block, c.Host, c.Cert, c.Key)
	}
	r.printf("\n")
}

// certificateWarnings checks the existing node's certificates, since growing can change its address.
func (l *layout) certificateWarnings() (warnings []string) {
	if l.existing == nil {
		return nil
	}
	c, err := config.Load(l.existing.file)
	if err != nil {
		return []string{err.Error()}
	}
	for _, cert := range c.ServerCertificates() {
		if mismatch := cert.Mismatch(); mismatch != "" {
			warnings = append(warnings, l.existing.id+" has "+mismatch+": "+cert.Remedy())
		}
	}
	return warnings
}
