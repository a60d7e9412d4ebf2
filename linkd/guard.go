package linkd

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"

	"github.com/holdline/holdline/fsm"
)

// What is closed unless somebody opened it, and what an upgrade leaves open and reminds of.
//
// Whoever is taken for a node can vote, write into the log and reach the switches through
// the others: the Raft port is closed to those who can't show that they belong here.

const howGuarded = "give every node the same secret (linkctl secret new) in cluster.secret_file or HOLDLINE_SECRET"

// guarded fails if a new node would be open to everybody, and nobody said that it may. One
// that has data goes on as it was: an upgrade must not take it out of its cluster.
func (d *Daemon) guarded() error {
	if secret := d.c.Secret(); secret != nil && secret.File != "" {
		if _, err := os.Stat(secret.File); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("there is no %s: copy it from another node, or make one for all of them: linkctl secret new > %[1]s", secret.File)
		}
	}
	if d.c.OpensAPI() {
		d.log.Warn("operator API is open to other hosts without authentication", "address", d.c.Node.APIListen, "advice", howGuarded)
	}
	if !d.c.Unguarded() || d.c.Node.Insecure {
		return nil
	}
	if d.store.Empty() && !d.store.Joins && d.damage == "" {
		return fmt.Errorf("whoever reaches %s could pass for a node, and command the switches: %s; or set node.insecure = true", d.c.Node.RaftListen, howGuarded)
	}
	d.log.Warn("whoever reaches the Raft port can pass for a node, and command the switches", "advice", howGuarded)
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

// unguarded reminds of what is open, and says how it is closed.
func (d *Daemon) unguarded() (text, todo string) {
	switch {
	case d.c.Unguarded():
		return "is open: whoever reaches its ports can pass for a node, and do all that linkctl does", howGuarded
	case d.c.Node.Insecure && !d.c.OnOneHost():
		return "takes nodes without the cluster's secret, too", "once every node has it, take insecure = true out of its file and restart linkd there"
	}
	return "", ""
}

// servesStrangers reminds of listeners that serve clients whom nobody named, because the
// cluster is from before clients had to be named and nobody has decided.
func (d *Daemon) servesStrangers(v *fsm.State) (text, todo string) {
	var open []string
	for _, l := range d.c.ClientPorts() {
		if l.Strangers == "" && v.ClusterID() != "" && l.ServesStrangers(v) {
			open = append(open, l.Block+" "+l.Name)
		}
	}
	if len(open) == 0 {
		return "", ""
	}
	return "serves whoever reaches " + strings.Join(open, " and ") + ": he hears all calls, and can clear them",
		`name the T-Servers in blocks client and have linkctl apply tell the cluster; then set strangers = "refuse" there, and restart linkd there; "serve" leaves it so`
}
