package recovery

import (
	"fmt"
	"time"

	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/config"
)

// minInterval is the least time between two automatic rejoins of one host.
const minInterval = time.Hour

// Discard marks a data directory to be set aside, and calls leave to have the cluster remove the
// member. It refuses repeated automatic rejoins, which would fill the disk. Another history is no fault
// of this host, and each needs a restore of the voters.
func Discard(dir, why string, leave func() error) error {
	if since := time.Since(store.LastAside(dir)); since < minInterval && why != Requested && why != node.OtherHistory {
		return fmt.Errorf("the data was already set aside %s ago, so this host's disk or memory is suspect: replace it, or retry with linkd rejoin", since.Round(time.Second))
	}
	if err := store.Condemn(dir, why); err != nil {
		return err
	}
	return leave()
}

// Requested is the reason that Rejoin gives. It is stored in the data directory, so its text must not change.
const Requested = "an operator requested a rejoin"

// Rejoin records an operator's request that a node discard its data.
func Rejoin(c *config.Config) error {
	if data, _ := store.Inspect(c.Node.DataDir); data.Node != "" && data.Node != c.Node.ID { // Condemn reports an unusable directory
		return fmt.Errorf("data_dir belongs to node %s, but this file is for node %s: correct node.id or data_dir", data.Node, c.Node.ID)
	}
	if err := store.Condemn(c.Node.DataDir, Requested); err != nil {
		return fmt.Errorf("record the rejoin request in node.data_dir: %w", err)
	}
	return nil
}
