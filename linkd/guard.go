package linkd

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"

	"github.com/holdline/holdline/linkd/internal/diagnose"
)

// What is closed unless somebody opened it, and what an upgrade leaves open and reminds of.
//
// Whoever is taken for a node can vote, write into the log and reach the switches through
// the others: the Raft port is closed to those who can't show that they belong here.

// guarded fails if a new node would be open to everybody, and nobody said that it may. One
// that has data goes on as it was: an upgrade must not take it out of its cluster.
func (d *Daemon) guarded() error {
	if secret := d.c.Secret(); secret != nil && secret.File != "" {
		if _, err := os.Stat(secret.File); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("secret file %s does not exist: copy it from another node, or create one for all nodes: linkctl secret new > %[1]s", secret.File)
		}
	}
	if d.c.OpensAPI() {
		d.log.Warn("operator API is open to other hosts without authentication", "address", d.c.Node.APIListen, "advice", diagnose.SecretRemedy)
	}
	if !d.c.Unguarded() || d.c.Node.Insecure {
		return nil
	}
	if d.store.Empty() && !d.store.Joins && d.damage == "" {
		return fmt.Errorf("without a cluster secret, anyone who reaches %s could act as a node and control the switches: %s; or set node.insecure = true", d.c.Node.RaftListen, diagnose.SecretRemedy)
	}
	d.log.Warn("Raft port is unauthenticated: anyone who reaches it can act as a node and control the switches", "advice", diagnose.SecretRemedy)
	return nil
}

// here is where a port of the nodes' or the operators' is opened: if all nodes are on this
// host, and have no secret, for this host only.
func (d *Daemon) here(address string) string {
	host, port, _ := net.SplitHostPort(address)
	if !d.c.ListensHere() || host != "" {
		return address
	}
	own, _, _ := net.SplitHostPort(d.c.Node.RaftAdvertise)
	return net.JoinHostPort(own, port)
}
