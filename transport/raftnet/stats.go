package raftnet

import (
	"errors"
	"net"
	"os"

	"github.com/holdline/holdline/transport/lib/connlimit"
)

// Stats counts what happened on a port since it was opened.
type Stats struct {
	Accepted    uint64 `help:"Connections accepted on the Raft port."`
	Refused     uint64 `help:"Connections refused during the handshake, for any reason."`
	Crowded     uint64 `help:"Connections refused because too many were open or in their handshake."`
	TimedOut    uint64 `help:"Connections refused because the handshake timed out."`
	Malformed   uint64 `help:"Connections refused because the handshake was malformed."`
	Untrusted   uint64 `help:"Connections refused because TLS failed, or the node is not a peer or does not match its certificate."`
	BadFrames   uint64 `help:"Connections of nodes closed for a malformed frame."`
	StreamEnds  uint64 `help:"Accepted Raft streams that the other side ended."`
	CallsServed uint64 `help:"RPCs served for other nodes."`
	CallsBusy   uint64 `help:"RPCs of other nodes refused because too many were in progress."`
	CallsSent   uint64 `help:"RPCs sent to other nodes."`
	CallsFailed uint64 `help:"RPCs to other nodes that failed, whether or not they were sent."`
	RaftStreams int    `help:"Accepted Raft streams that are open now."`
	PeerConns   int    `help:"Accepted RPC connections that are open."`
	Tunnels     int    `help:"Links that this node is tunnelling for other nodes."`
}

// count changes the Stats.
func (p *Port) count(change func(*Stats)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(&p.stats)
}

// Stats returns the counters of this moment.
func (p *Port) Stats() (now Stats) {
	p.count(func(s *Stats) { now = *s })
	return now
}

// reason is why a connection was refused.
type reason string

const (
	reasonCrowded   reason = "too many pending handshakes"
	reasonFull      reason = "too many connections"
	reasonSilent    reason = "handshake timed out"
	reasonMalformed reason = "invalid handshake"
	reasonUntrusted reason = "authentication failed"
	reasonNoRaft    reason = "raft is not running"
	reasonOtherDisk reason = "addressed to an earlier data directory of this node"
)

// refuse counts a refused connection and logs it once per far end and reason.
func (p *Port) refuse(c net.Conn, why reason, err error) {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		why = reasonSilent
	}
	p.count(func(s *Stats) {
		s.Refused++
		switch why {
		case reasonCrowded, reasonFull:
			s.Crowded++
		case reasonSilent:
			s.TimedOut++
		case reasonMalformed:
			s.Malformed++
		case reasonUntrusted:
			s.Untrusted++
		}
	})
	if from := c.RemoteAddr().String(); p.notices.Due(from, string(why)) {
		p.cfg.Logger.Warn("connection refused on the raft port; repeats are only counted",
			"from", from, "reason", string(why), "error", err)
	}
}

func farHost(c net.Conn) string { return connlimit.Host(c.RemoteAddr().String()) }
