package api

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// endpoint is one node's API address.
type endpoint struct {
	addr   string // host:port, or the path of a socket, as shown to people
	secure bool
}

func (e endpoint) socket() bool { return strings.HasPrefix(e.addr, "/") }

func (e endpoint) url() string {
	switch {
	case e.socket():
		return "http://" + hex.EncodeToString([]byte(e.addr)) + socketSuffix
	case e.secure:
		return "https://" + e.addr
	}
	return "http://" + e.addr
}

// socketSuffix marks a host name that is a socket's path.
const socketSuffix = ".socket"

// Dialer opens connections, as a net.Dialer does.
type Dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// dial connects to what url names.
func dial(d Dialer) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if name, _, _ := net.SplitHostPort(address); strings.HasSuffix(name, socketSuffix) {
			path, err := hex.DecodeString(strings.TrimSuffix(name, socketSuffix))
			if err != nil {
				return nil, err
			}
			return d.DialContext(ctx, "unix", string(path))
		}
		return d.DialContext(ctx, network, address)
	}
}

// hereSocket is where the socket is of a node that keeps its data where the documentation has it.
const hereSocket = "/var/lib/holdline/linkd.sock"

// Here is the address of this host's node, if nobody named another one.
func Here() string {
	if _, err := os.Stat(hereSocket); errors.Is(err, fs.ErrNotExist) {
		return "127.0.0.1:" + DefaultPort
	}
	return hereSocket
}

// URL is that of a node's API without TLS: of a socket on this host, or of host:port.
func URL(address string) string { return endpoint{addr: address}.url() }

// parseEndpoint takes the path of a socket, host, host:port, or either of these behind http://
// or https://. Without a scheme, secure decides.
func parseEndpoint(s string, secure bool) (endpoint, error) {
	text := strings.TrimSpace(s)
	if strings.HasPrefix(text, "/") {
		return endpoint{addr: text}, nil
	}
	if !strings.Contains(text, "://") && strings.Contains(text, "/") && strings.HasSuffix(text, ".sock") {
		path, err := filepath.Abs(text)
		return endpoint{addr: path}, err
	}
	if !strings.Contains(text, "://") {
		scheme := "http://"
		if secure {
			scheme = "https://"
		}
		text = scheme + text
	}
	u, err := url.Parse(text)
	if err != nil {
		return endpoint{}, fmt.Errorf("endpoint %q is not an address: use host:port, or [address]:port for IPv6", s)
	}
	switch {
	case u.Scheme != "http" && u.Scheme != "https":
		return endpoint{}, fmt.Errorf("endpoint %q has the unsupported scheme %q: use http://, https:// or none", s, u.Scheme)
	case u.Hostname() == "" || u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "":
		return endpoint{}, fmt.Errorf("endpoint %q is not an address: use host:port", s)
	}
	if strings.Contains(u.Hostname(), ":") && !strings.HasPrefix(u.Host, "[") {
		return endpoint{}, fmt.Errorf("endpoint %q: put an IPv6 address in brackets: [::1]:%s", s, DefaultPort)
	}
	port := u.Port()
	if port == "" {
		port = DefaultPort
	}
	return endpoint{addr: net.JoinHostPort(u.Hostname(), port), secure: u.Scheme == "https"}, nil
}
