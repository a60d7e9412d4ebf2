package platform

import (
	"context"
	"net"
	"os"
	"os/exec"
	"sync"

	"github.com/holdline/holdline/transport/lib/loopback"
)

// Platform is one machine with a loopback network. It is safe for concurrent use.
type Platform interface {
	// Reserve returns an address on which nothing listens, and which no other caller receives.
	Reserve() (string, error)
	Listen(address string) (net.Listener, error)
	// Dialer connects from a loopback IP address, or from any if that is empty.
	Dialer(from string) Dialer
	// Start runs a command, and appends its output to a file.
	Start(command []string, output string) (Process, error)
}

// Dialer opens "tcp" and "unix" connections, as a net.Dialer does.
type Dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Process is a command that was started.
type Process interface {
	PID() int // 0 if the process is simulated
	Signal(os.Signal) error
	// Wait returns when the process has exited. It must be called exactly once.
	Wait() error
}

// Local is this machine. The zero value is ready for use.
type Local struct {
	mu    sync.Mutex
	ports loopback.Ports
}

// Reserve implements Platform.
func (l *Local) Reserve() (string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ports.Reserve()
}

// Release ends all reservations.
func (l *Local) Release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ports.Release()
}

// Listen implements Platform.
func (*Local) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

// Dialer implements Platform.
func (*Local) Dialer(from string) Dialer {
	if from == "" {
		return new(net.Dialer)
	}
	return &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
}

// Start implements Platform.
func (*Local) Start(command []string, output string) (Process, error) {
	log, err := os.OpenFile(output, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = log, log
	Own(cmd)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return child{cmd}, nil
}

type child struct{ *exec.Cmd }

func (c child) PID() int                 { return c.Process.Pid }
func (c child) Signal(s os.Signal) error { return c.Process.Signal(s) }

// ListenAny listens on a reserved address, which stays reserved after the listener is closed.
func ListenAny(p Platform) (net.Listener, error) {
	address, err := p.Reserve()
	if err != nil {
		return nil, err
	}
	return p.Listen(address)
}
