// Package servercert checks that a certificate names the host that its node advertises to
// clients. It never checks who issued the certificate, because only the clients know whom they trust.
package servercert
