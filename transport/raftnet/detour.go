package raftnet

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"
)

// A detour is a tunnel to a node's port through a third node. The handshake runs inside it, so both
// ends authenticate each other as usual.
//
// Each address has one path in use (path.go), and no dial waits for another. This file replaces that
// path: by a detour when it has failed, and by the direct path once that has worked for a while.

const (
	// detourPrefix precedes the address in the name of such a tunnel.
	detourPrefix = "port:"
	// minDetourAfter is the shortest failure for which a path is replaced. A detour gets no more time.
	minDetourAfter = 300 * time.Millisecond
	// returnAfter is how long the direct path must work before it replaces a detour that works too.
	returnAfter = 10 * time.Second
	// detourProbeEvery is the time between two probes of the direct path while a detour is in use.
	detourProbeEvery = time.Second
	// searchLimit is how long the paths may take to respond. A detour needs up to nine round trips.
	searchLimit = 2 * time.Second
)

// Detours says which connections may pass through a third node.
type Detours interface {
	// Via lists the addresses of the nodes through which an address may be reached.
	Via(address string) []string
	// Forwards reports whether this node passes a node's connection on to an address.
	Forwards(from, address string) bool
}

// Detoured reports whether connections to an address pass through a third node.
func (p *Port) Detoured(address string) bool {
	host, _ := SplitDisk(address)
	w := p.pathInUse(host)
	return w != nil && w.via != direct
}

// replaceOnFailure runs for as long as a path is in use.
func (p *Port) replaceOnFailure(w *path) {
	for {
		select {
		case <-w.expected:
		case <-w.ctx.Done():
			return
		}
		via, found := p.findReplacement(w)
		if found {
			p.replace(w, via)
			return
		}
		w.restartWait()
	}
}

// findReplacement returns another path if this one stays without a response for its whole tolerance. The
// search begins halfway, so that the other path is ready then.
func (p *Port) findReplacement(w *path) (via string, found bool) {
	since, tolerance := w.waitingSince(), p.tolerance(w)
	if !w.staysSilent(since, tolerance/2) {
		return "", false
	}
	candidates := append([]string{direct}, p.cfg.Detours.Via(w.address)...)
	if len(candidates) == 1 && w.via == direct {
		return "", false
	}
	began := time.Now()
	via, found = p.firstToRespond(w, candidates)
	if via == w.via {
		return "", false
	}
	if !found { // without any working path, the direct one is tried, whose errors are the informative ones
		return direct, w.staysSilent(since, 0)
	}
	// The node may only just have started, or the network have healed. So the path in use gets another
	// probe, with at least as much time as the other one has needed.
	limit := max(tolerance-time.Since(since), time.Since(began), minPatience)
	if p.responds(w.ctx, w.via, w.address, limit) {
		return "", false
	}
	return via, w.staysSilent(since, tolerance) && !p.raft.transferring(w, tolerance)
}

// tolerance is how long a path may fail before it is replaced.
func (p *Port) tolerance(w *path) time.Duration {
	if w.via != direct || p.cfg.DetourAfter == nil {
		return minDetourAfter
	}
	return max(p.cfg.DetourAfter(w.address), minDetourAfter)
}

// firstToRespond probes several paths to the address of w at once. It returns direct and false if none responds.
func (p *Port) firstToRespond(w *path, candidates []string) (via string, found bool) {
	var probes sync.WaitGroup
	ctx, cancel := context.WithCancel(w.ctx)
	defer cancel()
	working := make(chan string, len(candidates))
	for _, via := range candidates {
		probes.Go(func() {
			if p.responds(ctx, via, w.address, searchLimit) {
				working <- via
				cancel()
			}
		})
	}
	probes.Wait()
	close(working)
	via, found = <-working
	return via, found
}

// responds reports whether a handshake with an address succeeds on a path, within a time.
func (p *Port) responds(ctx context.Context, via, address string, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, _, err := identify(p.dialBy(ctx, p.dialerVia(via), kindPeer, address))
	return err == nil
}

// returnToDirect runs for as long as a detour is in use.
func (p *Port) returnToDirect(w *path) {
	tick := time.NewTicker(detourProbeEvery)
	defer tick.Stop()
	for failed := time.Now(); time.Since(failed) <= returnAfter; {
		select {
		case <-tick.C:
		case <-w.ctx.Done():
			return
		}
		if !slices.Contains(p.cfg.Detours.Via(w.address), w.via) { // a member has been removed
			break
		}
		if !p.responds(w.ctx, direct, w.address, detourProbeEvery) {
			failed = time.Now()
		}
	}
	p.replace(w, direct)
}

// dialerVia returns the dialer of a path. A detour has one hop: its first half is always direct.
func (p *Port) dialerVia(via string) dialer {
	if via == direct {
		return p.cfg.Dial
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		c, err := p.tunnel(ctx, p.dialDirect, via, detourPrefix+address)
		if err != nil {
			return nil, err
		}
		return c, nil
	}
}

// forward opens the far half of another node's detour.
func (p *Port) forward(ctx context.Context, from, address string) (net.Conn, error) {
	if p.cfg.Detours == nil || !p.cfg.Detours.Forwards(from, address) {
		return nil, fmt.Errorf("node %s does not forward connections from %s to %s", p.cfg.NodeID, from, address)
	}
	c, err := p.cfg.Dial(ctx, address)
	if err == nil {
		keepOpen(c)
	}
	return c, err
}
