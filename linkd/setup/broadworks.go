package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/setup/probe"
)

// probeXSPs logs in at each XSP, and succeeds if one accepts. It stops at a rejection, so that it locks no account.
func (d *draft) probeXSPs(ctx context.Context) error {
	_, c, err := d.check()
	if err != nil {
		return err
	}
	sw := &c.Switches[0]
	var failures []error
	var working []config.Link
	for _, l := range sw.Links {
		err := probe.XSP(ctx, probe.Options{Switch: sw, Dial: d.sys.dial}, l, d.password)
		if ctx.Err() != nil {
			return errCancelled
		}
		if err == nil {
			d.printf("Login succeeded at %s.\n", l.Address)
			working = append(working, l)
			continue
		}
		err = fmt.Errorf("log in to BroadWorks at %s: %w", l.Address, err)
		if errors.Is(err, driver.ErrDenied) {
			return err
		}
		failures = append(failures, err)
	}
	if len(working) == 0 {
		return errors.Join(failures...)
	}
	for _, err := range failures {
		d.printf("Warning: %v\n", err)
	}
	return d.tryHotStandby(ctx, sw, working[0])
}

// tryHotStandby turns hot_standby on if the server accepts its subscriptions. Route points would also need an
// application controller for each node, which the carrier can create only once the cluster has an ID.
func (d *draft) tryHotStandby(ctx context.Context, sw *config.Switch, l config.Link) error {
	var nodes []string
	for _, n := range d.layout.voters() {
		if n.role != witness {
			nodes = append(nodes, n.id)
		}
	}
	hasRoutePoints := slices.ContainsFunc(sw.InOrder(), func(dn config.DN) bool { return dn.Kind == "route_point" })
	trial := probe.StandbyTrial(sw, nodes)
	if len(nodes) < 2 || cmp.Or(d.Standby, "hot") != "hot" || hasRoutePoints || trial.Subscriptions() == 0 {
		return nil
	}
	d.printf("Trying the %d subscriptions that hot standby needs. They are deleted again.\n", trial.Subscriptions())
	err := probe.HotStandby(ctx, probe.Options{Switch: sw, Dial: d.sys.dial}, l, d.password, trial)
	if ctx.Err() != nil {
		return errCancelled
	}
	if err == nil {
		d.HotStandby = true
		d.printf("The server accepts them, so hot_standby is on. If you add route points, the carrier must create\n" +
			"an application controller for each node (docs/guides/broadworks.md).\n")
		return nil
	}
	d.printf(`Warning: the trial of hot standby failed: %v
Ask the carrier to allow the following for user %s:
  - the application IDs %s, each with its own channel set
  - %d subscriptions for each user and event package, and %d in all
`, err, trial.Settings.User, strings.Join(trial.Applications(), ", "), len(nodes)+1, trial.Subscriptions()/len(nodes)*(len(nodes)+1))
	if !d.HotStandby {
		d.printf(`Until then hot_standby is off, and the loss of a site or an XSP can lose events. To turn it on later, run
  sudo linkctl export cluster.hcl
set hot_standby = true in that file's broadworks block, and run
  sudo linkctl apply cluster.hcl
`)
	}
	return nil
}
