package raftnet

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode"
)

// A connection's kind is its first byte.
const (
	kindRaft   byte = 'R'
	kindPeer   byte = 'P'
	kindTunnel byte = 'T'
)

// The caller's hello: kind, "HL", version, node ID, boot ID; in version 2 the disk that is
// meant as well, where it has a name. The answer: 0, node ID, boot ID; or 1 and why not. A
// text is one byte of length and its bytes.
const (
	maxName    = 255
	helloPlain = byte(1)
	helloDisk  = byte(2)

	answerYes byte = 0
	answerNo  byte = 1
)

var errNotHello = errors.New("not a Holdline node handshake")

func appendText(b []byte, texts ...string) []byte {
	for _, s := range texts {
		s = s[:min(len(s), maxName)]
		b = append(append(b, byte(len(s))), s...)
	}
	return b
}

func readText(r io.Reader) (string, error) {
	var n [1]byte
	if _, err := io.ReadFull(r, n[:]); err != nil {
		return "", err
	}
	b := make([]byte, n[0])
	if _, err := io.ReadFull(r, b); err != nil {
		return "", err
	}
	return string(b), nil
}

func appendHello(b []byte, kind byte, nodeID, bootID, disk string) []byte {
	if disk == "" {
		return appendText(append(b, kind, 'H', 'L', helloPlain), nodeID, bootID)
	}
	return appendText(append(b, kind, 'H', 'L', helloDisk), nodeID, bootID, disk)
}

// readHello reads what a caller says first. It reads no byte too many.
func readHello(r io.Reader) (kind byte, who Peer, disk string, err error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:1]); err != nil {
		return 0, Peer{}, "", err
	}
	if kind = head[0]; kind != kindRaft && kind != kindPeer && kind != kindTunnel {
		return 0, Peer{}, "", errNotHello
	}
	if _, err := io.ReadFull(r, head[1:]); err != nil {
		return 0, Peer{}, "", err
	}
	if head[1] != 'H' || head[2] != 'L' {
		return 0, Peer{}, "", errNotHello
	}
	if head[3] != helloPlain && head[3] != helloDisk {
		return 0, Peer{}, "", fmt.Errorf("%w: version %d, but this node supports up to %d", errNotHello, head[3], helloDisk)
	}
	if who, err = readWho(r); err == nil && head[3] == helloDisk {
		disk, err = readText(r)
	}
	return kind, who, disk, err
}

func readWho(r io.Reader) (who Peer, err error) {
	if who.NodeID, err = readText(r); err != nil {
		return Peer{}, err
	}
	if who.BootID, err = readText(r); err != nil {
		return Peer{}, err
	}
	if who.NodeID == "" || who.BootID == "" {
		return Peer{}, fmt.Errorf("%w: node ID or boot ID is empty", errNotHello)
	}
	return who, nil
}

// readAnswer reads what an answering node says first.
func readAnswer(r io.Reader) (Peer, error) {
	var b [1]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return Peer{}, fmt.Errorf("read the handshake response: %w", err)
	}
	switch b[0] {
	case answerYes:
		return readWho(r)
	case answerNo:
		reason, err := readText(r)
		if err != nil {
			return Peer{}, fmt.Errorf("read the refusal: %w", err)
		}
		return Peer{}, fmt.Errorf("%w: %s", ErrRefused, printable(reason))
	}
	if b[0] == recordAlert {
		return Peer{}, errors.New("the other node uses TLS, but this node has no cluster secret")
	}
	return Peer{}, fmt.Errorf("the peer is not a Holdline node: it responded with byte %#02x", b[0])
}

// printable makes another node's text fit for a log line.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, s)
}
