package config

import (
	"net/url"
)

// ServerCertificates lists the certificates of the https block and the listeners. The tls block's is
// not among them, because nodes verify it by node ID.
func (c *Config) ServerCertificates() (all []Certificate) {
	nodeHost := socketOf(c.Node.RaftAdvertise).host
	describe := func(block, listen, cert, key string) Certificate {
		return Certificate{Block: block, Cert: cert, Key: key, Host: AdvertisedHost(listen, nodeHost)}
	}
	if h := c.HTTPS; h != nil {
		all = append(all, describe("https", c.Node.APIListen, h.Cert, h.Key))
	}
	for _, l := range c.ClientPorts() {
		if l.TLS != nil {
			all = append(all, describe(l.Block+" "+l.Name, l.Address, l.TLS.Cert, l.TLS.Key))
		}
	}
	for _, l := range c.IVRs {
		if l.TLS != nil {
			all = append(all, describe("ivr_listener "+l.Name, l.Address, l.TLS.Cert, l.TLS.Key))
		}
	}
	for _, l := range c.SIP {
		if l.TLS != nil {
			all = append(all, describe("sip_listener "+l.Name, l.TLS.Address, l.TLS.Cert, l.TLS.Key))
		}
	}
	for _, l := range c.Apps {
		if l.TLS == nil {
			continue
		}
		cert := describe("app_listener "+l.Name, l.Address, l.TLS.Cert, l.TLS.Key)
		cert.ForApplications = true
		if u, err := url.Parse(l.URL); err == nil && l.URL != "" {
			cert.Host = u.Hostname()
		}
		all = append(all, cert)
	}
	return all
}

// checkCertificateNames warns of certificates that clients would reject at the node's address.
func (d *decoder) checkCertificateNames(c *Config) {
	for _, cert := range c.ServerCertificates() {
		if mismatch := cert.Mismatch(); mismatch != "" {
			d.warnf(fileStart, "the node has %s: %s", mismatch, cert.Remedy())
		}
	}
}
