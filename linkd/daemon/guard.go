package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/diagnose"
)

// checkAuthentication refuses to start a new node whose Raft port would be unauthenticated, unless
// node.insecure is set: any peer can vote, write to the Raft log and reach the switches. A node that
// has had data only logs a warning, so that an upgrade does not take it out of its cluster.
func checkAuthentication(c *config.Config, data *store.Store, log hclog.Logger) error {
	if from := c.Secret(); from != nil && from.File != "" {
		if _, err := os.Stat(from.File); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("secret file %s does not exist: copy it from another node, or create one for all nodes: linkctl secret new > %[1]s", from.File)
		}
	}
	if c.OpensAPI() {
		log.Warn("operator API is open to other hosts without authentication", "address", c.Node.APIListen, "advice", diagnose.SecretRemedy)
	}
	if !c.Unguarded() || c.Node.Insecure {
		return nil
	}
	if data.Empty() && !data.Joins {
		return fmt.Errorf("without a cluster secret, anyone who reaches %s could act as a node and control the switches: %s; or set node.insecure = true", c.Node.RaftListen, diagnose.SecretRemedy)
	}
	log.Warn("Raft port is unauthenticated: anyone who reaches it can act as a node and control the switches", "advice", diagnose.SecretRemedy)
	return nil
}

// bindAddress is where one of the node's own ports listens. A cluster on a single host needs no
// secret, and then does not listen on all interfaces by default.
func bindAddress(c *config.Config, configured string) string {
	name, port, _ := net.SplitHostPort(configured)
	if !c.ListensHere() || name != "" {
		return configured
	}
	own, _, _ := net.SplitHostPort(c.Node.RaftAdvertise)
	return net.JoinHostPort(own, port)
}
