package loopback

import (
	"fmt"
	"math/rand/v2"
	"net"
)

const (
	firstPort = 10240
	portPairs = (32768 - firstPort) / 2
)

// Ports is a set of reserved ports. The zero value is empty. It is not safe for concurrent use.
type Ports struct {
	locks []net.Listener
}

// Listen opens a port, which stays reserved after the listener is closed.
func (p *Ports) Listen() (l net.Listener, err error) {
	start := rand.IntN(portPairs)
	for i := range portPairs {
		port := firstPort + 2*((start+i)%portPairs)
		var lock net.Listener
		if lock, err = listen(port + 1); err != nil {
			continue
		}
		if l, err = listen(port); err == nil {
			p.locks = append(p.locks, lock)
			return l, nil
		}
		_ = lock.Close()
	}
	return nil, fmt.Errorf("reserve a loopback port: %w", err)
}

// Reserve returns a reserved address on which nothing listens.
func (p *Ports) Reserve() (string, error) {
	l, err := p.Listen()
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
}

func listen(port int) (net.Listener, error) {
	return net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
}

// Release ends all reservations.
func (p *Ports) Release() {
	for _, lock := range p.locks {
		_ = lock.Close()
	}
	p.locks = nil
}

// Test is the part of testing.TB that Address needs.
type Test interface {
	Helper()
	Cleanup(func())
	Fatal(...any)
}

// Address reserves an address until the test ends.
func Address(t Test) string {
	t.Helper()
	var p Ports
	t.Cleanup(p.Release)
	address, err := p.Reserve()
	if err != nil {
		t.Fatal(err)
	}
	return address
}
