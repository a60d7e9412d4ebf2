package scale

import (
	"context"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/holdline"
)

// Centre is a call centre on a single node, with one T-Server for each switch. Its traffic is paused.
type Centre struct{ rig *rig }

// StartCentre returns when the node has every live call, and some ended calls in each switch's journal.
func StartCentre(ctx context.Context, o Options, size Size, endedPerSwitch int) (*Centre, error) {
	size.Journals = true
	r := &rig{Options: o, size: size, alone: true, ended: endedPerSwitch}
	if err := r.start(ctx); err != nil {
		r.close()
		return nil, err
	}
	return &Centre{r}, nil
}

// Cluster returns the cluster of one node.
func (c *Centre) Cluster() *holdline.Cluster { return c.rig.cluster }

// SwitchAddress returns the address of the first switch.
func (c *Centre) SwitchAddress() string { return c.rig.switches[0].Address() }

// RunTraffic lets calls begin and end for a time.
func (c *Centre) RunTraffic(ctx context.Context, d time.Duration) error {
	c.rig.traffic(true)
	defer c.rig.traffic(false)
	return sleep(ctx, d)
}

// Settle waits until every device is verified, and every T-Server has its monitors.
func (c *Centre) Settle(ctx context.Context) error {
	if _, err := c.rig.reattached(ctx); err != nil {
		return err
	}
	_, err := c.rig.settled(ctx, true)
	return err
}

// Fail ends the T-Servers and the node. The switches keep their ports, but refuse links.
func (c *Centre) Fail() {
	c.rig.stop()
	c.rig.cluster.Close()
	for _, sw := range c.rig.switches {
		sw.RefuseLinks()
	}
}

// Close ends everything.
func (c *Centre) Close() { c.rig.close() }
