package scale

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/cmd/bench/rig/holdline"
	"github.com/holdline/holdline/cmd/bench/rig/hosts"
	"github.com/holdline/holdline/cmd/bench/traffic/centre"
	"github.com/holdline/holdline/transport/api/apipb"
)

// rig is a cluster with its switches and clients.
type rig struct {
	Options
	size     Size
	alone    bool // the cluster is one node, with one T-Server for each switch
	ended    int  // calls in each journal at the start
	began    time.Time
	cluster  *holdline.Cluster
	switches []*centre.Switch
	tServers []*tServer // two for each switch, unless alone
	desks    []*desk
	stop     context.CancelFunc
	clients  sync.WaitGroup
}

// listeners are those of one switch on each node: one for each T-Server, and one for the desks.
const listeners = 3

// defaultDevices is the size of a switch up to which all settings keep their defaults.
const defaultDevices = 5000

// raised are the settings of a larger switch, by block.
var raised = struct{ sw, desks string }{"requests_per_second = 12000\n  resync_rate = 1200", "max_per_address = 1000"}

// settings are the listeners, switches and limits in a node's file.
func (r *rig) settings(n *holdline.Node) string {
	var b strings.Builder
	more := raised
	agents := r.size.Agents / r.size.Switches
	if agents <= defaultDevices {
		more.sw, more.desks = "", ""
	}
	for i, sw := range r.switches {
		listener := func(kind, name string, port int, more string) {
			fmt.Fprintf(&b, "%s_listener \"%s%d\" {\n  address = %q\n  switch = \"pbx%[3]d\"\n  strangers = \"serve\"\n  %[5]s\n}\n", kind, name, i, n.Extra[i*listeners+port], more)
		}
		listener("csta", "primary", 0, `serve = "any"`)
		listener("csta", "backup", 1, `serve = "any"`)
		listener("cisco", "desks", 2, more.desks)
		fmt.Fprintf(&b, "switch \"pbx%d\" {\n  edition = 6\n  relay = true\n  %s\n  link \"link%[1]d\" {\n    address = %[3]q\n  }\n", i, more.sw, sw.Address())
		const dns = "  dn_range {\n    from = %q\n    to = %q\n    kind = %q\n  }\n"
		fmt.Fprintf(&b, dns, centre.Number(0), centre.Number(agents-1), "station")
		fmt.Fprintf(&b, dns+"}\n", centre.Number(agents), centre.Number(sw.Devices()-1), "acd")
	}
	if r.size.Journals {
		fmt.Fprintf(&b, "app_listener \"apps\" {\n  address = %q\n  switches = [\"*\"]\n}\n", n.Any)
	}
	return b.String()
}

// start returns when every client has its monitors and the cluster has settled. The traffic is paused.
func (r *rig) start(ctx context.Context) (err error) {
	r.began = time.Now()
	size := r.size
	for i := range size.Switches {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		desks := (size.Desks + size.Switches - 1 - i) / size.Switches
		sw := centre.Start(l, centre.Options{Agents: size.Agents / size.Switches, Idle: size.Idle / size.Switches, Rate: size.Rate / float64(size.Switches), Desks: desks, Began: r.began, Seed: uint64(i)})
		a, b := newTServer(i*listeners, sw.Devices(), r.began), newTServer(i*listeners+1, sw.Devices(), r.began)
		a.peer, b.peer, a.say, b.say = b, a, r.Say, r.Say
		r.switches, r.tServers = append(r.switches, sw), append(r.tServers, a)
		if !r.alone {
			r.tServers = append(r.tServers, b)
		}
		for slot := range desks {
			r.desks = append(r.desks, &desk{sw: sw, slot: slot, port: i*listeners + 2})
		}
	}
	nodes := 3
	switch {
	case r.alone:
		nodes = 1
	case size.Edge:
		nodes++
	}
	r.cluster, err = holdline.Start(ctx, holdline.Options{
		Linkd: r.Linkd, Dir: r.Dir, Hosts: hosts.Loopback(nodes), Edge: size.Edge, Profile: r.Profiles != "", ExtraPorts: listeners * size.Switches, Settings: r.settings,
	})
	if err != nil {
		return err
	}
	leader, err := r.settled(ctx, false)
	if err != nil {
		return err
	}
	if size.Journals {
		if err := r.restoreCalls(ctx, leader); err != nil {
			return fmt.Errorf("fill the journals: %w", err)
		}
	}
	serving, first := r.cluster.Nodes, []*holdline.Node{leader}
	if i := slices.IndexFunc(serving, func(n *holdline.Node) bool { return n != leader }); i >= 0 {
		first = append(first, serving[i])
	}
	if size.Edge {
		serving = []*holdline.Node{r.cluster.Edge}
		first = serving
	}
	clients, stop := context.WithCancel(ctx)
	r.stop = stop
	for i, t := range r.tServers {
		t.node.Store(first[i%len(first)])
		r.clients.Go(func() { t.run(clients, serving) })
	}
	if _, err := r.reattached(ctx); err != nil {
		return err
	}
	for _, d := range r.desks {
		r.clients.Go(func() { d.run(clients, serving) })
	}
	if err := r.desksOpen(ctx); err != nil {
		return err
	}
	_, err = r.settled(ctx, true)
	return err
}

func (r *rig) close() {
	if r.stop != nil {
		r.stop()
	}
	r.clients.Wait()
	if r.cluster != nil {
		r.cluster.Close()
	}
	for _, sw := range r.switches {
		sw.Close()
	}
}

// patience bounds each wait for the cluster.
const patience = 4 * time.Minute

// await polls until missing returns an empty text. It polls less often in a long wait, because status
// requests take CPU time from the nodes.
func (r *rig) await(ctx context.Context, missing func() string) error {
	for began, said := time.Now(), time.Now(); ; {
		what := missing()
		switch {
		case what == "":
			return nil
		case time.Since(began) > patience:
			return fmt.Errorf("timed out after %v: %s", patience, what)
		case time.Since(said) > 15*time.Second:
			said = time.Now()
			r.Say("waiting: %s", what)
		}
		if err := sleep(ctx, min(100*time.Millisecond+time.Since(began)/30, time.Second)); err != nil {
			return err
		}
	}
}

func status(ctx context.Context, n *holdline.Node) *apipb.StatusResponse {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	s, err := n.Operator().Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
	if err != nil {
		return new(apipb.StatusResponse)
	}
	return s.Msg
}

// leading finds the leader once all switches are normal and, if asked for, verified.
func (r *rig) leading(ctx context.Context, verified bool) (leader *holdline.Node, s *apipb.StatusResponse, missing string) {
	for _, n := range r.cluster.Nodes {
		if s = status(ctx, n); !s.GetApplied().GetIsLeader() || len(s.Switches) != len(r.switches) {
			continue
		}
		for _, sw := range s.Switches {
			if sw.Status != "normal" || sw.Node != n.ID || verified && sw.Unverified > 0 {
				return nil, nil, fmt.Sprintf("switch %s is %s with %d unverified devices", sw.Name, sw.Status, sw.Unverified)
			}
		}
		return n, s, ""
	}
	return nil, nil, "no node leads"
}

// settled is leading, once every node also has all monitors on its own links, and each standby covers them.
func (r *rig) settled(ctx context.Context, verified bool) (leader *holdline.Node, err error) {
	err = r.await(ctx, func() (missing string) {
		var s *apipb.StatusResponse
		if leader, s, missing = r.leading(ctx, verified); missing != "" {
			return missing
		}
		var want uint64
		for _, sw := range s.Switches {
			want += sw.Monitored
		}
		for _, n := range r.cluster.Nodes {
			links, err := n.Operator().Links(ctx, connect.NewRequest(&apipb.LinksRequest{Local: true}))
			if err != nil {
				return "node " + n.ID + " does not respond"
			}
			var has, covered uint64
			for _, l := range links.Msg.Links {
				if l.Node == n.ID {
					has += uint64(l.Monitors)
					covered += l.Covered
				}
			}
			if has < want {
				return fmt.Sprintf("node %s has %d of %d monitors", n.ID, has, want)
			}
			if n != leader && covered < want {
				return fmt.Sprintf("node %s covers %d of %d devices", n.ID, covered, want)
			}
		}
		return ""
	})
	return leader, err
}

// reattached returns when the last T-Server had all its monitors.
func (r *rig) reattached(ctx context.Context) (last time.Time, err error) {
	err = r.await(ctx, func() string {
		for _, t := range r.tServers {
			var ready time.Time
			if t.locked(func() { ready = t.ready }); ready.IsZero() {
				return fmt.Sprintf("a T-Server of switch %d lacks monitors", t.port/listeners)
			}
			if ready.After(last) {
				last = ready
			}
		}
		return ""
	})
	return last, err
}

func (r *rig) desksOpen(ctx context.Context) error {
	return r.await(ctx, func() string {
		for _, d := range r.desks {
			if !d.open.Load() {
				return "a Cisco session is not open"
			}
		}
		return ""
	})
}

func (r *rig) traffic(on bool) {
	for _, sw := range r.switches {
		sw.Run(on)
	}
}

func (r *rig) totals() (events uint64, live int) {
	for _, sw := range r.switches {
		e, l := sw.Totals()
		events, live = events+e, live+l
	}
	return events, live
}
