package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/config"
)

// FileOptions select the switches that File probes, and limit each probe.
type FileOptions struct {
	Switch string        // empty: every CSTA switch, Asterisk and FreeSWITCH of the file
	Listen time.Duration // how long events are collected
	DNs    int           // monitors per association at most; 0: every configured DN
	TestDN string        // shows whether a new monitor ends an older one; empty: the first DN does
}

// File connects to a file's CSTA switches and softswitches without a cluster, and writes a report on each.
func File(ctx context.Context, c *config.Config, o FileOptions, out io.Writer) error {
	hasTestDN := func(sw config.Switch) bool { return cmp.Or(o.Switch, sw.Name) == sw.Name && CanMonitor(&sw, o.TestDN) }
	if o.TestDN != "" && !slices.ContainsFunc(c.Switches, hasTestDN) {
		return fmt.Errorf("--test-dn is %q: name a phone or queue of the CSTA switch in the file", o.TestDN)
	}
	var failed []error
	found := false
	for i := range c.Switches {
		sw := &c.Switches[i]
		if !canProbe(sw) || o.Switch != "" && sw.Name != o.Switch {
			continue
		}
		report, usable := probeSwitch(ctx, c, sw, o)
		if ctx.Err() != nil {
			return errors.New("the probe was interrupted")
		}
		if found {
			fmt.Fprintln(out)
		}
		found = true
		fmt.Fprint(out, report)
		if !usable {
			failed = append(failed, fmt.Errorf("switch %q cannot be used", sw.Name))
		}
	}
	switch {
	case !found && o.Switch != "":
		return fmt.Errorf("the file has no CSTA switch, Asterisk or FreeSWITCH %q", o.Switch)
	case !found:
		return errors.New("the file has no CSTA switch, Asterisk or FreeSWITCH")
	}
	return errors.Join(failed...)
}

func canProbe(sw *config.Switch) bool {
	return sw.CSTA() != nil || sw.Asterisk() != nil || sw.FreeSWITCH() != nil
}

func probeSwitch(ctx context.Context, c *config.Config, sw *config.Switch, o FileOptions) (report string, usable bool) {
	options := Options{
		Switch: sw, Nodes: max(len(c.Cluster.Peers), 1), Listen: o.Listen, DNs: o.DNs, TestDN: o.TestDN,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		},
	}
	if sw.CSTA() != nil {
		r := Run(ctx, options)
		return r.String(), r.Usable()
	}
	password, err := c.Password(sw.Name)
	if err != nil {
		return fmt.Sprintf("switch %q\n  %v\n", sw.Name, err), false
	}
	if sw.Asterisk() != nil {
		return Asterisk(ctx, options, password)
	}
	return FreeSWITCH(ctx, options, password)
}
