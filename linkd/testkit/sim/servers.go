package sim

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/model"
	"google.golang.org/protobuf/proto"
)

// With the trait Servers, each link is a softswitch of its own. Both have the same agents, and their own
// traffic. The dialogues of clients use the first.

func (o *Options) servers() int {
	if o.has(Servers) {
		return 2
	}
	return 1
}

// makeServers deals the ports out to the servers.
func (d *domain) makeServers(o switchsim.Options, ports []net.Listener) error {
	count, settings := d.o.servers(), d.o.Settings
	d.servers = make([]*switchsim.Switch, count)
	for i := range slices.Backward(d.servers) { // the domain keeps the last set-up
		var own []net.Listener
		for port := i; port < len(ports); port += count {
			own = append(own, ports[port])
		}
		each := o
		each.Seed, d.o.Settings = o.Seed+uint64(i)<<40, settings
		if err := d.protocol.setUp(d, each, own); err != nil {
			return err
		}
		d.servers[i] = d.pbx
	}
	if d.o.has(Servers) {
		d.o.Settings += "\nseparate_servers = true"
	}
	return nil
}

// controlLinks returns the link blocks of the control node.
func (d *domain) controlLinks() (blocks string) {
	for i := range d.servers {
		name := "control"
		if d.o.has(Servers) { // it is part of the linkage IDs
			name = d.linkName(i)
		}
		blocks += fmt.Sprintf("\nlink %q { address = %q }", name, d.linkAddress(d.o.links()+i))
	}
	return blocks
}

// eachModel calls f under each server's lock.
func (d *domain) eachModel(f func(*model.Model)) {
	for _, s := range d.servers {
		s.Locked(func() { f(s.Model) })
	}
}

func ofAllServers[T any](d *domain, list func(*switchsim.Switch) []T) (all []T) {
	for _, s := range d.servers {
		all = append(all, list(s)...)
	}
	return all
}

func readsAllServers(sw *fsm.Switch) bool {
	return len(sw.Servers) == 2 && !slices.ContainsFunc(sw.Servers, func(s *fsmpb.Server) bool { return !s.Reachable || s.Gap })
}

// isLost reports whether the last episode takes a server from all nodes.
func (d *domain) isLost(s *switchsim.Switch) bool {
	ep := d.w.lastEpisode.Load()
	return ep != nil && slices.Contains(ep.plans[d].lostServers(), slices.Index(d.servers, s))
}

// watchSparedServers fails the run if the loss of one server causes a gap on the other, until stop is called.
func (w *world) watchSparedServers(ep *episodeRun) (stop func()) {
	lost := ep.plans[w.domain].lostServers()
	ctx, stop := context.WithCancel(context.Background())
	if len(lost) == 0 || len(ep.episode) > 1 {
		return stop
	}
	go func() {
		for ; ctx.Err() == nil && !w.failed(); clock.Sleep(ctx, step) {
			if v := w.leadersView(); v != nil {
				w.checkSparedServers(v, w.linkName(lost[0]))
			}
		}
	}()
	return stop
}

func (w *world) leadersView() *fsm.State {
	leader := w.leader()
	if leader == nil {
		return nil
	}
	n := leader.running()
	if n == nil {
		return nil
	}
	return n.Replica().View()
}

func (w *world) checkSparedServers(v *fsm.State, lost string) {
	sw, _ := v.Switch(firstSwitch)
	for _, s := range sw.Servers {
		if s.Link != lost && (s.Gap || !s.Reachable) {
			w.fail("the loss of server %s has affected %v", lost, s)
		}
	}
	for r := range v.CallRecords() {
		if c, ok := v.Call(r.Id); ok && r.Gap && v.ServerOf(c) != lost {
			w.fail("the loss of server %s has left a gap in %v", lost, r)
		}
	}
}

// agentsDisagreement compares the agents of a switch with two servers in the states, and so also after a gap.
func (c *control) agentsDisagreement() string {
	v := c.w.leadersView()
	if !c.w.o.has(Servers) || v == nil {
		return ""
	}
	agentAt := func(v *fsm.State, id string) *fsm.Device {
		d, _ := v.Device(firstSwitch, id)
		return &fsm.Device{Agents: d.GetAgents(), Queues: d.GetQueues(), Service: d.GetService()}
	}
	for _, id := range c.w.devices {
		if got, want := agentAt(v, id), agentAt(c.node.Load().Replica().View(), id); !proto.Equal(got, want) {
			return fmt.Sprintf("%s is %v, and on the control node %v", id, got, want)
		}
	}
	return ""
}
