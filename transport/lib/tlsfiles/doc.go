// Package tlsfiles reads certificates, keys and authorities from PEM files, and reads them
// again when they have changed, so that a new certificate needs no restart.
//
// It never decides whom to trust, and never lets go of what works for files that can't be
// used.
package tlsfiles
