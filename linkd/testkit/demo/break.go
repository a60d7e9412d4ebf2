package demo

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"github.com/holdline/holdline/transport/switchsim"
)

const (
	patience = 30 * time.Second // with whatever is to happen after something broke
	frozen   = 6 * time.Second
	unplug   = 3 * time.Second
	notice   = 2 * time.Second // for people to see calls that are stuck
)

var errBusy = errors.New("wait until the cluster has recovered from the last fault")

// destroy breaks something, and returns at once.
func (d *Demo) destroy(ctx context.Context, what string) error {
	does := map[string]func(context.Context){"kill": d.kill, "link": d.pull, "forget": d.forget, "freeze": d.freeze}[what]
	if i := slices.Index(siteFaults, what); i >= 0 {
		does = func(ctx context.Context) { d.loseSite(ctx, i) }
	}
	if does == nil {
		return errors.New("unknown fault: use east, west, north, kill, link, forget or freeze")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.busy || d.hasFault() || d.leader == "" {
		return errBusy
	}
	d.busy, d.last = true, outcome{What: what, began: time.Now()}
	d.work.Go(func() { does(ctx) })
	return nil
}

// leads is the node that leads, which becomes what the outcome is about.
func (d *Demo) leads() *drill.Process {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.last.Object = d.leader
	i := slices.IndexFunc(d.scene.Cluster.Nodes, func(n *drill.Process) bool { return n.ID == d.leader })
	return d.scene.Cluster.Nodes[i]
}

func (d *Demo) kill(context.Context) { d.leads().Kill() } // keep sees it

// freeze has the leader stand still, with all its connections open.
func (d *Demo) freeze(ctx context.Context) {
	n, began := d.leads(), time.Now()
	if n.Freeze() != nil {
		return
	}
	d.set(func() { d.away[n.ID] = "frozen" })
	d.measure(ctx, began, d.another(n))
	_ = sleep(ctx, frozen-time.Since(began))
	_ = n.Thaw()
	d.back(ctx, n)
}

// pull takes away the link that the switch is driven through.
func (d *Demo) pull(ctx context.Context) {
	d.mu.Lock()
	was := d.seen.Link
	d.last.Object = was
	d.mu.Unlock()
	began, number := time.Now(), 1
	if was == "b" {
		number = 2
	}
	for _, f := range []switchsim.Fault{{Kind: "refuse", Link: number, Seconds: unplug.Seconds()}, {Kind: "drop", Link: number}} {
		_ = d.scene.Switch.Break(f) // it knows them
	}
	d.measure(ctx, began, func(s *apipb.StatusResponse) bool {
		return s.Applied.IsLeader && s.Switches[0].Link != was && s.Switches[0].Status == "normal"
	})
	_ = sleep(ctx, unplug-time.Since(began))
	d.whole(ctx)
}

// forget has the switch lose calls of agents that the page shows, without a word to anybody.
func (d *Demo) forget(ctx context.Context) {
	defer d.whole(ctx)
	var calls, agents []string
	for _, c := range d.scene.Switch.Truth().Calls {
		for _, p := range c.Connections {
			if p.State == "connected" && shown(p.Device) && len(calls) < 5 && !slices.Contains(calls, c.ID) {
				calls, agents = append(calls, c.ID), append(agents, p.Device)
			}
		}
	}
	if len(calls) == 0 || d.scene.Switch.Break(switchsim.Fault{Kind: "forget", Calls: calls}) != nil {
		d.set(func() { d.last = outcome{} }) // all hung up just now
		return
	}
	d.set(func() { d.last.Object = strconv.Itoa(len(calls)) })
	_ = sleep(ctx, notice)
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var comparing sync.WaitGroup
	comparing.Go(func() { _ = d.compare(ctx) })
	if d.awaitOver(ctx, calls) == nil {
		d.set(func() { d.last.Seconds = time.Since(began).Seconds() })
	}
	comparing.Wait()
	for _, device := range agents { // whoever hears nobody any more hangs up
		for _, action := range []string{"offhook", "clear"} {
			_, _ = d.scene.Switch.Do(switchsim.Move{Action: action, Device: device})
		}
	}
}

// compare has the cluster compare its calls with the switch's now. It does so by itself with
// calls that are quiet for long.
func (d *Demo) compare(ctx context.Context) error {
	for _, node := range d.answering() {
		stream, err := node.Resync(ctx, connect.NewRequest(&apipb.ResyncRequest{Switch: "pbx"}))
		if err != nil {
			continue
		}
		for stream.Receive() {
		}
		_ = stream.Close()
		return stream.Err()
	}
	return errors.New("no node responds")
}

// awaitOver waits until the cluster has none of these calls of the switch any more.
func (d *Demo) awaitOver(ctx context.Context, calls []string) error {
	gone := func(c *apipb.CallInfo) bool {
		return slices.ContainsFunc(c.Names, func(n *apipb.CallName) bool { return slices.Contains(calls, n.Call) })
	}
	return d.until(ctx, func(node apipbconnect.OperatorClient) bool {
		held, err := drill.AllCalls(ctx, node)
		return err == nil && !slices.ContainsFunc(held, gone)
	})
}

// another tells whether another node leads.
func (d *Demo) another(than *drill.Process) func(*apipb.StatusResponse) bool {
	return func(s *apipb.StatusResponse) bool { return s.Applied.IsLeader && s.Applied.Node != than.ID }
}

// whole waits until everything is as it should be, so that the next fault meets all three nodes
// and both links.
func (d *Demo) whole(ctx context.Context) {
	limit, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	_ = d.await(limit, func(s *apipb.StatusResponse) bool {
		return s.Applied.IsLeader && s.Switches[0].Status == "normal" && s.Switches[0].Unverified == 0
	})
	_ = d.await(limit, func(*apipb.StatusResponse) bool { return d.bothLinks(limit) })
	_ = d.until(limit, func(node apipbconnect.OperatorClient) bool {
		r, err := node.Status(limit, connect.NewRequest(new(apipb.StatusRequest)))
		return err == nil && r.Msg.GetSurvival().GetSurvives()
	})
	recovered := time.Now()
	for _, t := range d.scene.TServers {
		_ = t.WaitNewEvent(limit, recovered)
	}
	for _, a := range d.scene.Applications {
		_ = a.WaitNewEvent(limit, recovered)
	}
	d.set(func() { d.busy = len(d.away) > 0 })
}

// bothLinks tells whether each link works, on the leader and on a node that stands by.
func (d *Demo) bothLinks(ctx context.Context) bool {
	for _, node := range d.answering() {
		r, err := node.Links(ctx, connect.NewRequest(&apipb.LinksRequest{}))
		if err != nil {
			continue
		}
		works := map[string]int{}
		for _, l := range r.Msg.Links {
			if slices.Contains([]string{"active", "spare", "standby"}, l.State) {
				works[l.State]++
			}
		}
		return works["active"] == 1 && works["spare"] == 1 && works["standby"] > 0
	}
	return false
}

// await asks all nodes until one of them says that something is so.
func (d *Demo) await(ctx context.Context, so func(*apipb.StatusResponse) bool) error {
	return d.until(ctx, func(node apipbconnect.OperatorClient) bool {
		r, err := node.Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
		return err == nil && len(r.Msg.Switches) > 0 && so(r.Msg)
	})
}

// until asks all nodes until what is asked for is so at one.
func (d *Demo) until(ctx context.Context, so func(apipbconnect.OperatorClient) bool) error {
	for !slices.ContainsFunc(d.answering(), so) {
		if err := sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}
