package secret

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"strings"
	"time"
)

const size = 32 // bytes of a secret

// What keys are made for. Who knows one of them learns nothing of the others.
const (
	forNodes     = "holdline nodes, v1"
	forOperators = "holdline operators, v1"
	forBrowsers  = "holdline browsers, v1"
	forNames     = "holdline fingerprints, v1"
	forSIP       = "holdline sip, v1"
)

// New draws a secret.
func New() string {
	b := make([]byte, size)
	_, _ = rand.Read(b) // it never fails
	return hex.EncodeToString(b)
}

// Keys are those of a cluster's secrets.
type Keys struct {
	// Cert shows the first secret's key. It has no date and no name.
	Cert tls.Certificate
	all  []ed25519.PublicKey
}

// Read makes the keys of secrets, one a line; lines that begin with "#" are skipped. The
// first is shown to others, and all are believed, so that a new one can take its place
// node by node.
func Read(text string) (*Keys, error) {
	certs, err := read(text, forNodes, edwards)
	if err != nil {
		return nil, err
	}
	k := &Keys{Cert: certs[0]}
	for _, c := range certs {
		k.all = append(k.all, c.PrivateKey.(ed25519.PrivateKey).Public().(ed25519.PublicKey))
	}
	return k, nil
}

// ForOperators makes what a node shows to operators, whose tokens name a key: one for each
// secret, in their order. Behind them are those for browsers, which don't take Ed25519.
func ForOperators(text string) ([]tls.Certificate, error) {
	certs, err := read(text, forOperators, edwards)
	if err != nil {
		return nil, err
	}
	more, err := read(text, forBrowsers, nist)
	return append(certs, more...), err
}

// ForSIP makes the key by which a node knows, also after a restart, what it wrote into SIP messages.
func ForSIP(text string) ([]byte, error) {
	all, err := seeds(text, forSIP)
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// Fingerprints identify the secrets, in their order, and reveal nothing of them.
func Fingerprints(text string) (names []string, err error) {
	all, err := seeds(text, forNames)
	for _, seed := range all {
		names = append(names, hex.EncodeToString(seed[:16]))
	}
	return names, err
}

func edwards(seed []byte) (crypto.Signer, error) { return ed25519.NewKeyFromSeed(seed), nil }

func nist(seed []byte) (crypto.Signer, error) {
	seed[0] &= 0x7f // a key is less than the curve's order
	return ecdsa.ParseRawPrivateKey(elliptic.P256(), seed)
}

// read makes a certificate for a purpose of each secret; there is at least one.
func read(text, purpose string, keyOf func(seed []byte) (crypto.Signer, error)) (certs []tls.Certificate, err error) {
	all, err := seeds(text, purpose)
	if err != nil {
		return nil, err
	}
	for _, seed := range all {
		key, err := keyOf(seed)
		if err != nil {
			return nil, fmt.Errorf("derive a key from the cluster secret: %w", err)
		}
		cert, err := certificate(key)
		if err != nil {
			return nil, fmt.Errorf("sign a certificate with the secret's key: %w", err)
		}
		certs = append(certs, cert)
	}
	return certs, nil
}

// seeds are what keys for a purpose are made of, one of each secret; there is at least one.
func seeds(text, purpose string) (all [][]byte, err error) {
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		raw, err := hex.DecodeString(line)
		if err != nil || len(raw) != size {
			return nil, fmt.Errorf("invalid secret: line %d has %d characters instead of %d hexadecimal digits; generate one with linkctl secret new", i+1, len(line), 2*size)
		}
		seed, err := hkdf.Key(sha256.New, raw, nil, purpose, ed25519.SeedSize)
		if err != nil {
			return nil, fmt.Errorf("derive a key from the cluster secret: %w", err)
		}
		all = append(all, seed)
	}
	if len(all) == 0 {
		return nil, errors.New("the secret is empty: generate one with linkctl secret new")
	}
	return all, nil
}

func certificate(key crypto.Signer) (tls.Certificate, error) {
	form := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)}
	der, err := x509.CreateCertificate(nil, form, form, key.Public(), key)
	if err != nil {
		return tls.Certificate{}, err
	}
	leaf, err := x509.ParseCertificate(der)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}

// Believe fails unless the other end has one of the secrets.
func (k *Keys) Believe(state tls.ConnectionState) error {
	if len(state.PeerCertificates) > 0 {
		shown, _ := state.PeerCertificates[0].PublicKey.(ed25519.PublicKey)
		for _, known := range k.all {
			if known.Equal(shown) {
				return nil
			}
		}
	}
	return errors.New("the other node has a different secret: all nodes of a cluster need the same one")
}
