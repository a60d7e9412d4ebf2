package raftnet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"
)

// A tunnel leads through another node to something that only that node can reach.
// After the hello the caller says what it wants to reach, a name of the far node's;
// the answer is the byte 0, or 1 and why not. Then everything is passed on, both
// ways, until one side closes. The caller's end is a reset: nothing that it wrote goes
// on its way after it has closed, or its process has ended.

// Reacher connects to what a name stands for. from is the caller's node ID.
type Reacher func(ctx context.Context, from, name string) (net.Conn, error)

// HandleTunnels sets what tunnels of other nodes may reach. Without it they are
// refused.
func (p *Port) HandleTunnels(r Reacher) { p.reacher.Store(&r) }

// Tunnel connects to what a name stands for at the node at an address, through that
// node. Close of the connection ends the tunnel.
func (p *Port) Tunnel(ctx context.Context, address, name string) (net.Conn, error) {
	c, err := p.tunnel(ctx, p.dial, address, name)
	if err != nil {
		return nil, err
	}
	return c, nil
}

func (p *Port) tunnel(ctx context.Context, open opener, address, name string) (*conn, error) {
	if len(name) > maxName {
		return nil, fmt.Errorf("tunnel to %q: the name has more than %d bytes", name, maxName)
	}
	c, err := open(ctx, kindTunnel, address)
	if err != nil {
		return nil, err
	}
	unhook := context.AfterFunc(ctx, func() { c.SetDeadline(time.Unix(1, 0)) })
	defer unhook()
	if _, err = c.Write(appendText(nil, name)); err == nil {
		err = readVerdict(c)
	}
	if err == nil && !unhook() {
		err = context.Cause(ctx)
	}
	if err != nil {
		c.Close()
		return nil, fmt.Errorf("tunnel to %s through node %s: %w", name, c.peer.NodeID, err)
	}
	return c, nil
}

func readVerdict(r io.Reader) error {
	var b [1]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return err
	}
	if b[0] == answerYes {
		return nil
	}
	why, err := readText(r)
	if err != nil {
		return err
	}
	return errors.New(why)
}

// serveTunnel passes on what comes through an accepted tunnel.
func (p *Port) serveTunnel(c *conn) {
	defer c.Close()
	far, err := p.reach(c)
	if err != nil {
		_, _ = c.Write(appendText([]byte{answerNo}, err.Error())) // best effort: it's closed next
		return
	}
	defer far.Close()
	defer p.closeWithPort(far)()
	if _, err := c.Write([]byte{answerYes}); err != nil {
		return
	}
	_ = c.SetDeadline(time.Time{})
	p.count(func(s *Stats) { s.Tunnels++ })
	defer p.count(func(s *Stats) { s.Tunnels-- })
	var back sync.WaitGroup
	back.Go(func() {
		_, _ = io.Copy(c, far)
		c.Close()
		far.Close()
	})
	_, _ = io.Copy(far, c)
	c.Close()
	far.Close()
	back.Wait()
}

func (p *Port) reach(c *conn) (net.Conn, error) {
	_ = c.SetDeadline(time.Now().Add(p.cfg.HandshakeTimeout))
	name, err := readText(c)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(p.ctx, p.cfg.HandshakeTimeout)
	defer cancel()
	if address, ok := strings.CutPrefix(name, detourPrefix); ok {
		return p.forward(ctx, c.peer.NodeID, address)
	}
	r := p.reacher.Load()
	if r == nil {
		return nil, fmt.Errorf("node %s does not accept tunnels", p.cfg.NodeID)
	}
	return (*r)(ctx, c.peer.NodeID, name)
}
