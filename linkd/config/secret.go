package config

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/lib/textfile"
	"github.com/holdline/holdline/transport/raftnet"
)

// SecretVariable is the environment variable that has the cluster's secret, if no file does.
const SecretVariable = "HOLDLINE_SECRET"

// Secret is where the cluster's secret stands; nil if the node has none.
func (c *Config) Secret() *raftnet.SecretFrom {
	if c.Cluster.SecretFile != "" {
		return &raftnet.SecretFrom{File: c.Cluster.SecretFile}
	}
	if text := os.Getenv(SecretVariable); text != "" {
		return &raftnet.SecretFrom{Text: text}
	}
	return nil
}

// Unguarded tells whether others reach the Raft port, and can say that they are nodes: there is
// neither a secret nor a certificate.
func (c *Config) Unguarded() bool {
	host, _, _ := net.SplitHostPort(c.Node.RaftListen)
	return c.TLS == nil && c.Secret() == nil && !(c.OnOneHost() && (anyHost(host) || ownHost(host)))
}

// ListensHere tells whether the Raft port is for this host only though the file doesn't say so: all
// nodes are on it, and nothing guards it.
func (c *Config) ListensHere() bool {
	host, _, _ := net.SplitHostPort(c.Node.RaftListen)
	return anyHost(host) && c.OnOneHost() && c.TLS == nil && c.Secret() == nil && !c.Node.Insecure
}

func anyHost(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "" || err == nil && ip.IsUnspecified()
}

func ownHost(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}

// OnOneHost tells whether all nodes are on this host.
func (c *Config) OnOneHost() bool {
	for _, p := range c.Cluster.Peers {
		host, _, _ := net.SplitHostPort(p.Address)
		if !ownHost(host) {
			return false
		}
	}
	return true
}

// PasswordVariable is the environment variable that has the password of a switch's
// user, if no file does: HOLDLINE_PASSWORD_ and the switch's name in capitals, with
// "_" for what isn't a letter or digit.
func PasswordVariable(sw string) string {
	return "HOLDLINE_PASSWORD_" + regexp.MustCompile("[^A-Z0-9]").ReplaceAllString(strings.ToUpper(sw), "_")
}

// Password reads the password of a switch's user.
func (c *Config) Password(sw string) (string, error) {
	block := ""
	for _, s := range c.Switches {
		own, ok := s.block().(driver.PasswordSettings)
		if s.Name != sw || !ok {
			continue
		}
		if own.PasswordPath() != "" {
			text, err := textfile.ReadPassword(own.PasswordPath())
			if err != nil {
				return "", fmt.Errorf("read the password: %w", err)
			}
			return text, nil
		}
		block = ", " + string(s.Protocol) + ","
	}
	if text, ok := os.LookupEnv(PasswordVariable(sw)); ok {
		return text, nil
	}
	return "", fmt.Errorf("no password on this node: run linkd edit --set-password %s on its host, or set password_file in switch %[1]q%s in its linkd.hcl, or %s in its environment", sw, block, PasswordVariable(sw))
}

// OpensAPI reports whether other hosts reach the operator API without a credential although the Raft
// port is on loopback.
func (c *Config) OpensAPI() bool {
	host, _, _ := net.SplitHostPort(c.Node.APIListen)
	return c.TLS == nil && c.Secret() == nil && !c.Unguarded() && !ownHost(host) && !(host == "" && c.ListensHere())
}
