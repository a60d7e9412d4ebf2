package scale

import (
	"context"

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

// RunTraffic lets calls begin and end for the size's steady period, and returns the figures of that period.
func (c *Centre) RunTraffic(ctx context.Context) (Result, error) {
	c.rig.traffic(true)
	defer c.rig.traffic(false)
	res := Result{Size: c.rig.size}
	err := c.rig.steady(ctx, c.rig.cluster.Nodes[0], &res)
	return res, err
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
