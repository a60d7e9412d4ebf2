// Package certwatch finds out until when a link's TLS handshake will succeed. An open connection outlives its
// certificates, so their expiry would otherwise show only at the next reconnection.
//
// It never relaxes a verification, and never logs in.
package certwatch
