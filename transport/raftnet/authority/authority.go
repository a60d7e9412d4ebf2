package authority

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"time"
)

// backdated is how long ago certificates begin, for clocks that are behind.
const backdated = time.Hour

// Files are the PEM files of one node.
type Files struct{ Cert, Key, CA string }

// Authority signs nodes' certificates.
type Authority struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
	pem  []byte
}

// New makes an authority whose own certificate is good for life.
func New(life time.Duration) (*Authority, error) {
	key, der, err := sign(nil, "Holdline test authority", life)
	if err != nil {
		return nil, fmt.Errorf("create a CA: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("read the CA certificate: %w", err)
	}
	return &Authority{key, cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})}, nil
}

// sign makes a key and a certificate for it: a node's, or if by is nil, an authority's own.
func sign(by *Authority, name string, life time.Duration) (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	now := time.Now()
	form := &x509.Certificate{
		SerialNumber: big.NewInt(now.UnixNano()), Subject: pkix.Name{CommonName: name},
		NotBefore: now.Add(-backdated), NotAfter: now.Add(life),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}
	if by == nil {
		form.IsCA, form.BasicConstraintsValid, form.KeyUsage, form.ExtKeyUsage = true, true, x509.KeyUsageCertSign, nil
		by = &Authority{key: key, cert: form}
	}
	der, err := x509.CreateCertificate(rand.Reader, form, by.cert, &key.PublicKey, by.key)
	return key, der, err
}

// Issue writes a certificate for a node ID that is good for life, its key and the
// authority's certificate into a directory.
func (a *Authority) Issue(dir, nodeID string, life time.Duration) (_ Files, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("issue a certificate for node %s: %w", nodeID, err)
		}
	}()
	key, der, err := sign(a, nodeID, life)
	if err != nil {
		return Files{}, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Files{}, err
	}
	files := Files{
		Cert: filepath.Join(dir, nodeID+".pem"), Key: filepath.Join(dir, nodeID+".key"), CA: filepath.Join(dir, "ca.pem"),
	}
	for name, content := range map[string][]byte{
		files.Cert: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		files.Key:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}),
		files.CA:   a.pem,
	} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			return Files{}, err
		}
	}
	return files, nil
}
