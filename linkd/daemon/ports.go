package daemon

import (
	"fmt"
	"net"
	"net/netip"

	"github.com/holdline/holdline/linkd/cluster/store/edgedisk"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api"
)

// ports are the node's own ports, which a reload does not change.
type ports struct {
	raft, api, http net.Listener
	socket          net.Listener // the operator API for this host; nil if it is unavailable
}

// openPorts leaves nothing open if it fails.
func openPorts(env *environment, data *dataDirectory) (_ *ports, err error) {
	p, settings := new(ports), env.Config.Node
	defer func() {
		if err != nil {
			p.close()
		}
	}()
	if p.raft, err = listen(env, "node.raft_listen", settings.RaftListen); err != nil {
		return nil, err
	}
	if p.api, err = listen(env, "node.api_listen", settings.APIListen); err != nil {
		return nil, err
	}
	if p.http, err = listen(env, "node.http_listen", settings.HTTPListen); err != nil {
		return nil, err
	}
	openSocket := api.Socket
	if data.fault != nil {
		openSocket = socketOnFaultyDisk
	}
	if env.simulated() {
		openSocket = env.Host.Simulation.Socket
	}
	if openSocket == nil {
		return p, nil
	}
	if p.socket, err = openSocket(settings.APISocket); err != nil {
		env.Logger.Warn("local API socket unavailable, so linkctl needs a token on this host too: set node.api_socket to a usable path", "error", err)
	}
	return p, nil
}

// socketOnFaultyDisk is api.Socket with a time limit.
func socketOnFaultyDisk(path string) (net.Listener, error) {
	opened := make(chan net.Listener, 1)
	err := edgedisk.Timed(func() error {
		l, err := api.Socket(path)
		opened <- l
		return err
	})
	if err != nil {
		return nil, err // the garbage collector closes a late socket
	}
	return <-opened, nil
}

func listen(env *environment, setting, address string) (net.Listener, error) {
	l, err := env.Host.Listen(bindAddress(env.Config, address))
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", setting, err)
	}
	return l, nil
}

func (p *ports) close() {
	for _, l := range []net.Listener{p.raft, p.api, p.http, p.socket} {
		if l != nil {
			_ = l.Close() // its server may have closed it
		}
	}
}

// advertisedAddress is where other hosts reach a port. For a port on all interfaces, it has the host
// of the node's Raft address.
func advertisedAddress(c *config.Config, l net.Listener) string {
	name, port, err := net.SplitHostPort(l.Addr().String())
	if err != nil {
		return l.Addr().String()
	}
	if ip, err := netip.ParseAddr(name); err == nil && ip.IsUnspecified() {
		if own, _, err := net.SplitHostPort(c.Node.RaftAdvertise); err == nil {
			name = own
		}
	}
	return net.JoinHostPort(name, port)
}
