package sim

import (
	"context"
	"net"
)

// Network is the simulated TCP network without faults, for other tests on virtual time.
type Network struct{ n *network }

// NewNetwork returns a network without listeners. Call it inside a synctest bubble.
func NewNetwork() Network { return Network{newNetwork()} }

// Sockets are those of one process.
type Sockets struct{ s *stack }

// Sockets returns the sockets of a new process, which connects from an IP address.
func (n Network) Sockets(ip string) Sockets { return Sockets{&stack{network: n.n, ip: ip}} }

// Listen opens an "IP:port" address.
func (s Sockets) Listen(address string) (net.Listener, error) { return s.s.listen(address) }

// Dial opens a connection, which has CloseWrite.
func (s Sockets) Dial(ctx context.Context, address string) (net.Conn, error) {
	c, err := s.s.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return halfCloser{c.(*conn)}, nil
}

// Kill closes all sockets, and refuses new ones.
func (s Sockets) Kill() { s.s.kill() }

type halfCloser struct{ *conn }

func (c halfCloser) CloseWrite() error {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	c.send(nil)
	return nil
}
