package linkd

import (
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/protocols"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// ports are a node's own ports. They are opened first, so that a port in use is reported at once.
type ports struct {
	raft, api, http net.Listener
	socket          net.Listener // for operators on this host; nil: there is none
}

func (d *Daemon) open() (_ *ports, err error) {
	p := new(ports)
	defer func() {
		if err != nil {
			p.close()
		}
	}()
	for _, port := range []struct {
		what, address string
		listener      *net.Listener
	}{
		{"node.raft_listen", d.here(d.c.Node.RaftListen), &p.raft},
		{"node.api_listen", d.here(d.c.Node.APIListen), &p.api},
		{"node.http_listen", d.here(d.c.Node.HTTPListen), &p.http},
	} {
		if *port.listener, err = d.host.Listen(port.address); err != nil {
			return nil, fmt.Errorf("open %s: %w", port.what, err)
		}
	}
	socket := api.Socket
	if s := d.host.Simulation; s != nil {
		socket = s.Socket
	}
	if socket != nil {
		if p.socket, err = socket(d.c.Node.APISocket); err != nil {
			d.log.Warn("local API socket unavailable, so linkctl needs a token on this host too: set node.api_socket to a usable path", "error", err)
		}
	}
	return p, nil
}

// close closes what is still open; each server has closed its own by then.
func (p *ports) close() {
	for _, l := range []net.Listener{p.raft, p.api, p.http, p.socket} {
		if l != nil {
			_ = l.Close()
		}
	}
}

func (d *Daemon) linkOptions(s *dataPlane) links.Options {
	g := s.group
	return links.Options{
		NodeID: d.c.Node.ID, Boot: d.node.Port().BootID(), Log: g.Log(), Secrets: g.Log(), Replica: g.Replica(), Clock: d.host.Clock, Drivers: protocols.All, Edge: d.c.IsEdge(),
		Dial:      d.dialer(),
		TokenFile: func(sw string) string { return d.current.Load().TokenFile(sw) },
		Password:  func(sw string) (string, error) { return d.current.Load().Password(sw) },
		Files:     func(sw string) map[string]string { return d.current.Load().Files(sw) },
		Logger:    d.log.Named("links"), Metrics: s.metrics, Applied: g.Replica().WatchFacts, Late: g.Replica().Late, LogTime: g.Replica(), SteadyMS: g.Replica().SteadyMS, Ended: d.node.Ended, Follows: g.Role().LeaderKnown, Busy: s.pressure.Busy, SlowDisk: d.slowDisk,
		Vital: d.node.Vital, Relay: d.relay, Reach: d.reach, HandOver: d.handOver, Mark: s.failover.Mark, Gaps: s.failover.Gaps, SkipResync: d.faults.SkipResync,
		Survey: d.survey, Votes: d.votes, Unheard: d.node.Unheard, Nearest: d.c.Cluster.Placement != "stay", PreferredSite: d.c.Cluster.PreferredSite,
		Advancing: d.advancing, Detoured: d.detoured,
		MayOverhear: clients.Overhearers(d.c.Clients), Vault: d.vault, Trace: d.trace,
	}
}

// millis is a moment in ms since the Unix epoch; 0: never.
func millis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

// linkInfos are this node's links as operators see them.
func (d *Daemon) linkInfos() []*apipb.LinkInfo {
	var out []*apipb.LinkInfo
	manager := d.plane.Load().links
	for _, l := range manager.Status() {
		var broken []*apipb.BrokenAssumption
		for _, b := range manager.BrokenAssumptions(l.Name) {
			broken = append(broken, &apipb.BrokenAssumption{Name: b.Name, Text: strings.ToValidUTF8(b.Text, "?"), Todo: b.Remedy})
		}
		out = append(out, &apipb.LinkInfo{
			Name: l.Name, Switch: l.Switch, Node: d.c.Node.ID, Address: l.Address, Priority: l.Priority, State: string(l.State), Epoch: l.Epoch,
			SinceMs: l.Since.UnixMilli(), LastError: strings.ToValidUTF8(l.LastError, "?"), SystemStatus: l.SystemStatus, InFlight: uint32(l.InFlight), Facts: l.Facts,
			Requests: l.Requests, RoundTripUs: l.RoundTrip.Microseconds(), Monitors: uint32(l.Monitors), Mismatches: l.Mismatches,
			FailedMs: millis(l.Failed), Via: l.Via, Losses: l.Losses, SilentMs: l.Silent.Milliseconds(), Standby: string(l.Standby), Covered: uint64(l.Covered),
			BrokenAssumptions: broken, CoversAll: l.CoversAll, Site: l.Site,
		})
	}
	return out
}
