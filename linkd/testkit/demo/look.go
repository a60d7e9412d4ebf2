package demo

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

const (
	lookEvery   = 250 * time.Millisecond
	tallyEvery  = 2  // looks
	agentsShown = 24 // those of the first stations
	you         = "1900"

	// staleAfter is longer than a failover, which the page reports in its headline.
	staleAfter = 5 * time.Second
)

// scenery is what the page shows.
type scenery struct {
	topology
	Calls  int     `json:"calls"`
	Lost   int     `json:"lost"`
	Stuck  int     `json:"stuck"`
	Nodes  []node  `json:"nodes"`
	Link   string  `json:"link"` // through which the switch is heard
	You    agent   `json:"you"`
	Agents []agent `json:"agents"`
	Last   outcome `json:"last"`
	Whole  bool    `json:"whole"` // something may be broken

	// StaleSinceMS is when a leader last confirmed the calls and agents, in Unix time; 0: they are current.
	StaleSinceMS int64 `json:"stale_since_ms,omitempty"`
}

type node struct {
	ID    string `json:"id"`
	Site  string `json:"site"`
	Edge  bool   `json:"edge,omitempty"`
	State string `json:"state"` // leads, ready, dead, lost, frozen, starting, isolated or silent
}

// agent is a person with a phone, as T-Servers know them.
type agent struct {
	DN    string `json:"dn"`
	Name  string `json:"name,omitempty"`
	State string `json:"state"` // of the call, or else of the agent, as linkctl has it
	Call  uint64 `json:"call,omitempty"`
	With  string `json:"with,omitempty"`
	MS    int64  `json:"ms,omitempty"` // since the call began
	Stuck bool   `json:"stuck,omitempty"`
}

func shown(device string) bool {
	n, err := strconv.Atoi(device)
	return err == nil && n >= 1000 && n < 1000+agentsShown
}

// answering returns the operator APIs of the nodes that respond, the leader's first.
func (d *Demo) answering() (nodes []apipbconnect.OperatorClient) {
	operators, responding := d.scene.Cluster.Operators(), d.responding(d.scene.Cluster.Members())
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, n := range responding {
		switch node := operators[n.ID]; {
		case node == nil: // it has just exited
		case n.ID == d.leader && d.conditions[n.ID] == hasLeader:
			nodes = slices.Insert(nodes, 0, node)
		default:
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// look keeps what the page shows up to date.
func (d *Demo) look(ctx context.Context) {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	var (
		// Calls are compared only with a reading of the switch that has reached all clients, so that a
		// late call counts as neither lost nor stuck.
		delivered, pending = new(drill.Truth), new(drill.Truth)
		receivers          = d.scene // has the T-Servers that delivered has reached
		tally              drill.Tally
		lost               int // a difference counts when it was found twice
	)
	for n := 0; ; n++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		for _, node := range d.answering() {
			read := time.Now()
			s, held, err := ask(ctx, node)
			if err != nil {
				continue
			}
			if n%tallyEvery == 0 {
				after, err := d.scene.Sides().Truth(ctx)
				if err == nil {
					surviving := &drill.Scene{Devices: d.scene.Devices, TServers: d.survivors()}
					if surviving.CaughtUp(pending, after, held) {
						delivered, pending, receivers = pending, after, surviving
					}
					found := receivers.Tally(delivered, after, held)
					lost, tally = min(tally.Lost, found.Lost), found
				}
			}
			s.Lost, s.Stuck = lost, len(tally.Stuck)
			for i := range s.Agents {
				s.Agents[i].Stuck = tally.Stuck[s.Agents[i].Call]
			}
			s.topology = d.readTopology(ctx)
			d.show(s, read)
			break
		}
	}
}

func (d *Demo) show(s scenery, read time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, n := range s.Nodes {
		if n.State == "leads" && d.away[n.ID] == "" && d.conditions[n.ID] != silent {
			d.leader, d.confirmed = n.ID, read
		}
	}
	d.seen = s
}

// current adds to the last look what the demo knows now. It needs no response from a node.
func (d *Demo) current() scenery {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := d.seen
	s.Nodes = slices.Clone(s.Nodes)
	for i, n := range s.Nodes {
		s.Nodes[i].State = cmp.Or(d.away[n.ID], states[d.conditions[n.ID]], n.State)
	}
	s.Last, s.Whole = d.last, !d.busy && !d.hasFault()
	if s.Last.What != "" && s.Last.Seconds == 0 {
		s.Last.Waiting = time.Since(s.Last.began).Seconds()
	}
	if !d.confirmed.IsZero() && time.Since(d.confirmed) > staleAfter {
		s.StaleSinceMS, s.Whole = d.confirmed.UnixMilli(), false
	}
	return s
}

// ask reads what a node holds.
func ask(ctx context.Context, from apipbconnect.OperatorClient) (s scenery, held []*apipb.CallInfo, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	status, err := from.Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
	if err != nil {
		return s, nil, err
	}
	for _, m := range status.Msg.Members {
		n := node{ID: m.Id, Site: m.Site, Edge: m.Edge, State: "ready"}
		if m.Id == status.Msg.Leader {
			n.State = "leads"
		}
		s.Nodes = append(s.Nodes, n)
	}
	for _, sw := range status.Msg.Switches {
		s.Link = sw.Link
	}
	if held, err = drill.AllCalls(ctx, from); err != nil {
		return s, nil, err
	}
	devices, err := drill.AllDevices(ctx, from)
	if err != nil {
		return s, nil, err
	}
	s.Calls = len(held)
	for _, d := range devices {
		if d.Id != you && !shown(d.Id) {
			continue
		}
		a := agent{DN: d.Id, Name: d.DisplayName}
		for _, g := range d.Agents {
			a.State = cmp.Or(a.State, g.State)
		}
		a.take(held, status.Msg.Applied.NowMs)
		if d.Id == you {
			s.You = a
		} else {
			s.Agents = append(s.Agents, a)
		}
	}
	return s, held, nil
}

// take finds the call that an agent is busy with: one that isn't on hold, if there is one.
func (a *agent) take(held []*apipb.CallInfo, now int64) {
	for _, c := range held {
		for _, p := range c.Parties {
			if p.Device != a.DN || a.Call != 0 && p.State == "hold" {
				continue
			}
			a.Call, a.State, a.MS, a.With = c.Id, p.State, max(1, now-c.BeganMs), ""
			for _, other := range c.Parties {
				if other.Device != a.DN {
					a.With = max(other.Device, a.With) // a colleague rather than somebody outside: digits come after +
				}
			}
			if c.Calling != a.DN && c.Calling != "" {
				a.With = c.Calling
			}
		}
	}
}
