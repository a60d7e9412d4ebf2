package tlsfiles

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// Pair reads a certificate and its key.
func Pair(certFile, keyFile string) (tls.Certificate, error) {
	var pair tls.Certificate
	cert, certErr := textfile.Read(certFile)
	key, keyErr := textfile.Read(keyFile)
	err := cmp.Or(certErr, keyErr)
	if err == nil {
		pair, err = tls.X509KeyPair(cert, key)
	}
	if err != nil {
		return pair, fmt.Errorf("read certificate %s with key %s: %w", certFile, keyFile, err)
	}
	return pair, nil
}

// Client reads the configuration of a TLS client. Without a CA file it trusts the system's
// authorities, and without a certificate file it presents none.
func Client(caFile, certFile, keyFile string) (config *tls.Config, err error) {
	config = &tls.Config{MinVersion: tls.VersionTLS12}
	if caFile != "" {
		if config.RootCAs, err = Authorities(caFile); err != nil {
			return nil, err
		}
	}
	if certFile != "" {
		pair, err := Pair(certFile, keyFile)
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// Authorities reads the certificates of authorities.
func Authorities(file string) (*x509.CertPool, error) {
	pem, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("read the CA certificate: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("read the CA certificate: %s contains no PEM certificate", file)
	}
	return pool, nil
}

// Ends is when a certificate ends, or the authority that vouches for it, if there is a file with
// authorities and that is sooner. One that can't be used is an error.
func Ends(certFile, keyFile, caFile string) (last time.Time, err error) {
	cert, err := Pair(certFile, keyFile)
	if err != nil {
		return last, err
	}
	if caFile == "" {
		return cert.Leaf.NotAfter, nil
	}
	roots, err := Authorities(caFile)
	if err != nil {
		return last, err
	}
	between := x509.NewCertPool()
	for _, der := range cert.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			between.AddCert(c)
		}
	}
	chains, err := cert.Leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	for _, chain := range chains {
		first := slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
		if first.NotAfter.After(last) {
			last = first.NotAfter
		}
	}
	return last, err
}

// Names are those that a certificate vouches for: its DNS names and its common name.
func Names(leaf *x509.Certificate) []string {
	names := append([]string{}, leaf.DNSNames...)
	if cn := leaf.Subject.CommonName; cn != "" {
		names = append(names, cn)
	}
	return names
}

// Latest is what some files say, kept up to date with them.
type Latest[T any] struct {
	files []string
	read  func() (T, error)
	log   hclog.Logger

	mu    sync.Mutex
	stamp string // of the files that now is from
	now   T
}

// Follow reads files. It fails if they can't be used now.
func Follow[T any](log hclog.Logger, read func() (T, error), files ...string) (*Latest[T], error) {
	l := &Latest[T]{files: files, read: read, log: log}
	var err error
	if l.stamp, err = l.look(); err == nil {
		l.now, err = l.read()
	}
	return l, err
}

// look gives what changes with the files.
func (l *Latest[T]) look() (stamp string, err error) {
	for _, name := range l.files {
		info, err := os.Stat(name)
		if err != nil {
			return "", fmt.Errorf("check a TLS file: %w", err)
		}
		stamp += fmt.Sprintln(info.ModTime().UnixNano(), info.Size())
	}
	return stamp, nil
}

// Now is what counts now. Files that have changed are read again; if they can't be used, the
// former ones stay in force. A stamp is taken before the files are read: a change in between
// is seen next time.
func (l *Latest[T]) Now() T {
	l.mu.Lock()
	defer l.mu.Unlock()
	stamp, err := l.look()
	if err == nil && stamp == l.stamp {
		return l.now
	}
	if err == nil {
		l.stamp = stamp // don't read and complain again until they change again
		var next T
		if next, err = l.read(); err == nil {
			l.now = next
		}
	}
	if err != nil {
		l.log.Warn("new TLS files are unusable: keeping the previous ones", "error", err)
	} else {
		l.log.Info("TLS files reloaded", "files", l.files)
	}
	return l.now
}
