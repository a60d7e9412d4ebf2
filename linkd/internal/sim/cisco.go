package sim

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/holdline/holdline/linkd/drill/ciscoapp"
	"github.com/holdline/holdline/linkd/drill/tserver"
)

const (
	ciscoIP   = "10.0.2.1"
	ciscoPort = ":42027"
)

// ciscoClient is a model application that checks each of its events. It tries all nodes in turn.
type ciscoClient struct {
	*ciscoapp.Application
	w        *world
	perParty bool
	faults   int    // at the last check
	events   uint64 // likewise
}

func newCiscoClient(w *world) attachment {
	c := &ciscoClient{w: w, perParty: w.o.Seed%2 == 0}
	sockets, next := &stack{network: w.net, ip: ciscoIP}, int(w.o.Seed%3)
	c.Application = ciscoapp.New(ciscoapp.Options{
		Name: "application", Version: uint32(13 + w.o.Seed%13), Devices: w.devices, PerParty: c.perParty, PerDevice: w.o.Protocol == BroadWorks,
		Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			defer cancel()
			next++
			return sockets.dial(ctx, w.machines[next%len(w.machines)].ip+ciscoPort)
		},
	})
	return c
}

func (c *ciscoClient) settings(m *machine) string {
	form := "call"
	if c.perParty {
		form = "party"
	}
	return fmt.Sprintf("cisco_listener \"applications\" {\naddress = %q\nswitch = %q\nconnection_device_id = %q\n}\nclient \"application\" { addresses = [%q] }\n",
		m.ip+ciscoPort, firstSwitch, form, ciscoIP)
}

func (c *ciscoClient) run(ctx context.Context) { c.Run(ctx) }

func (c *ciscoClient) lacks() string {
	now, cancel := context.WithCancel(context.Background())
	cancel()
	if c.WaitOpen(now, 1) != nil {
		return "the application has no session"
	}
	return ""
}

func (c *ciscoClient) disagreement() string {
	var known []tserver.Part
	for _, p := range c.Told() {
		known = append(known, tserver.Part(p))
	}
	return c.w.differs(c.Name(), known)
}

func (c *ciscoClient) check(*expectation) {
	report := c.Report()
	for _, fault := range report.Faults[c.faults:] {
		c.w.fail("protocol violation: %s", fault)
	}
	c.w.count(func(r *Result) { r.CiscoEvents += int(report.Events - c.events) })
	c.faults, c.events = len(report.Faults), report.Events
}
