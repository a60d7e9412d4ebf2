package linkd

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/store"
)

// errAnew ends a run of a node that begins anew with an empty disk.
var errAnew = errors.New("restarting with an empty data directory")

// often is how soon after data were set aside others of the same host may be.
const often = time.Hour

// unfit is why the node must not go on with its data; empty: it may.
func (d *Daemon) unfit() string {
	return cmp.Or(d.damage, store.Condemned(d.c.Node.DataDir))
}

// renounce stops the node, so that its data are set aside, if the cluster lets it go. What goes
// bad again and again would fill the disk, and is for a person.
func (d *Daemon) renounce(why string, letGo func() error) error {
	dir := d.c.Node.DataDir
	if since := time.Since(store.LastAside(dir)); since < often && why != asked {
		return fmt.Errorf("the data was already set aside %s ago, so this host's disk or memory is suspect: replace it, or retry with linkd rejoin", since.Round(time.Second))
	}
	if err := store.Condemn(dir, why); err != nil {
		return err
	}
	if err := letGo(); err != nil {
		return err
	}
	d.again(errAnew)
	return nil
}

const asked = "an operator requested a rejoin"

// Rejoin has a node set its data aside and join its cluster anew, as soon as the others can do
// without them: at once if it runs, else when it starts.
func Rejoin(c *config.Config) error {
	if data, _ := store.Inspect(c.Node.DataDir); data.Node != "" && data.Node != c.Node.ID { // Condemn reports an unusable directory
		return fmt.Errorf("data_dir belongs to node %s, but this file is for node %s: correct node.id or data_dir", data.Node, c.Node.ID)
	}
	if err := store.Condemn(c.Node.DataDir, asked); err != nil {
		return fmt.Errorf("record the rejoin request in node.data_dir: %w", err)
	}
	return nil
}
