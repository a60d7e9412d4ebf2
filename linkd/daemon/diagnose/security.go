package diagnose

import (
	"net"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/finding"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// SecretRemedy is the advice for a node without a cluster secret.
const SecretRemedy = "give every node the same secret (linkctl secret new) in cluster.secret_file or HOLDLINE_SECRET"

// Unauthenticated reports ports that accept peers without the cluster secret, and the remedy.
func Unauthenticated(c *config.Config) (text, todo string) {
	switch {
	case c.Unguarded():
		return "has no cluster secret: anyone who reaches its ports can act as a node or an operator", SecretRemedy
	case c.Node.Insecure && !c.OnOneHost():
		return "also accepts nodes without the cluster secret", "once every node has the secret, remove insecure = true from this node's configuration file and restart linkd"
	}
	return "", ""
}

// unknownClients reports listeners that accept unknown clients only because the cluster predates
// client blocks.
func (d *Checks) unknownClients(v *fsm.State) (text, todo string) {
	var open []string
	for _, l := range d.running().ClientPorts() {
		if l.Strangers == "" && v.ClusterID() != "" && l.ServesStrangers(v) {
			open = append(open, l.Block+" "+l.Name)
		}
	}
	if len(open) == 0 {
		return "", ""
	}
	return "accepts unknown clients on " + strings.Join(open, " and ") + ": they can monitor and clear all calls",
		`add a client block for each T-Server with linkctl apply, then set strangers = "refuse" on the listener and run linkd reload; strangers = "serve" keeps it open`
}

// secretFile checks the cluster secret's file.
func (d *Checks) secretFile() []*apipb.Finding {
	secret := d.Config.Secret()
	if secret == nil {
		return nil
	}
	if err := secret.Check(); err != nil {
		return []*apipb.Finding{finding.SecretUnusable.New(finding.Unhealthy, d.Config.Node.ID, "correct the secret file; it is reloaded without a restart",
			"cannot use its secret file, so the previous secrets and their tokens stay valid, and a restart would fail: %v", err)}
	}
	return nil
}

// expiryWarning is how long before its expiry a certificate is reported.
const expiryWarning = 30 * 24 * time.Hour

// certificates checks the certificates that the node's file names.
func (d *Checks) certificates() (out []*apipb.Finding) {
	look := func(block, cert, key, ca string) {
		ends, err := tlsfiles.Ends(cert, key, ca)
		todo := "replace the files named in " + block + " on that node; they are reloaded without a restart"
		say := func(health, text string, args ...any) {
			out = append(out, finding.CertificateEnds.New(health, d.Config.Node.ID, todo, text, args...))
		}
		switch left := time.Until(ends); {
		case err != nil:
			say(finding.Unhealthy, "has an unusable certificate: %v", err)
		case left < 0:
			say(finding.Unhealthy, "has a certificate that expired on %s", ends.UTC().Format(time.DateOnly))
		case left < expiryWarning:
			say(finding.Degraded, "has a certificate that expires on %s", ends.UTC().Format(time.DateOnly))
		}
	}
	if t := d.Config.TLS; t != nil {
		look("tls", t.Cert, t.Key, t.CA)
	}
	for _, cert := range d.running().ServerCertificates() {
		look(cert.Block, cert.Cert, cert.Key, "")
		mismatch := cert.Mismatch()
		if mismatch == "" {
			continue
		}
		health, remedy := finding.OK, cert.Remedy()
		if cert.ForApplications {
			if other := d.otherNodeNamedBy(cert); other != "" { // a failover to this node would fail
				health, mismatch = finding.Degraded, mismatch+", and belongs to node "+other
			} else {
				remedy += ", unless all applications connect through a load balancer"
			}
		}
		out = append(out, finding.CertificateMismatch.New(health, d.Config.Node.ID+" "+cert.Block, remedy, "has %s", mismatch))
	}
	return out
}

// otherNodeNamedBy returns the ID of another node for which a certificate was issued, or "". A certificate
// that names no node is normally a load balancer's.
func (d *Checks) otherNodeNamedBy(cert config.Certificate) string {
	nodes := slices.Clone(d.running().Cluster.Peers)
	if d.Served != nil { // edges and spares are no peers
		for n := range d.Served().Nodes() {
			nodes = append(nodes, config.Peer{ID: n.Id, Address: n.RaftAddress})
		}
	}
	ownHost, _, _ := net.SplitHostPort(d.Config.Node.RaftAdvertise)
	for _, n := range nodes {
		host, _, _ := net.SplitHostPort(n.Address)
		if host == ownHost {
			host = "" // a shared host identifies neither node
		}
		if n.ID != d.Config.Node.ID && cert.NamesNode(n.ID, host) {
			return n.ID
		}
	}
	return ""
}
