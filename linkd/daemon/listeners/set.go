package listeners

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/holdline/holdline/linkd/clients/registrar"
	"github.com/holdline/holdline/linkd/clients/registrar/sipnet"
	"github.com/holdline/holdline/transport/lib/iolock"
	"github.com/prometheus/client_golang/prometheus"
)

// Listener is a block with its open ports.
type Listener struct {
	Block
	Port net.Listener
	SIP  *sipnet.Sockets // only for a sip_listener; it includes Port

	run *run // nil: no server accepts its clients, so they wait
}

// Server serves one listener.
type Server struct {
	Serve   func(context.Context) error
	ReadTLS func() // may be nil
}

// Factory makes a listener's server, or returns nil for a kind that it does not serve.
type Factory func(*Listener, prometheus.Registerer) (*Server, error)

// service is a Factory in use.
type service struct {
	ctx     context.Context
	build   Factory
	running *sync.WaitGroup
	failed  func(what string, err error)
}

// run is a Server that has been started.
type run struct {
	*Server
	service *service
	metrics *Metrics
	cancel  context.CancelFunc
	done    chan struct{}
}

// Set is a node's listeners.
type Set struct {
	listen  func(address string) (net.Listener, error)
	metrics prometheus.Registerer
	open    atomic.Pointer[[]*Listener] // readers never wait for an Update

	mu       iolock.Mutex // also guards Listener.run
	services []*service
	wanted   []Block // of the last successful Update
	withheld bool    // the CTI listeners among them are not open yet
}

// NewSet returns an empty Set.
func NewSet(listen func(address string) (net.Listener, error), metrics prometheus.Registerer) *Set {
	s := &Set{listen: listen, metrics: metrics}
	s.open.Store(new([]*Listener))
	return s
}

// All returns the listeners in the order of their blocks.
func (s *Set) All() []*Listener { return *s.open.Load() }

// Serve runs a factory's servers, for present and future listeners, until ctx ends or end is called.
// end does not wait for them, but running does. failed receives the errors that no Update returns.
func (s *Set) Serve(ctx context.Context, build Factory, running *sync.WaitGroup, failed func(what string, err error)) (end func()) {
	svc := &service{ctx: ctx, build: build, running: running, failed: failed}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.services = append(s.services, svc)
	for _, l := range s.All() {
		if err := s.start(l, svc); err != nil {
			failed(l.String(), err)
		}
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.services = slices.DeleteFunc(s.services, func(o *service) bool { return o == svc })
		for _, l := range s.All() {
			if l.run != nil && l.run.service == svc {
				l.run.stop()
				l.run = nil
			}
		}
	}
}

func (s *Set) start(l *Listener, svc *service) error {
	metrics := &Metrics{Registerer: s.metrics}
	server, err := svc.build(l, metrics)
	if server == nil {
		metrics.UnregisterAll()
		return err
	}
	ctx, cancel := context.WithCancel(svc.ctx)
	done := make(chan struct{})
	l.run = &run{Server: server, service: svc, metrics: metrics, cancel: cancel, done: done}
	svc.running.Go(func() {
		defer close(done)
		err := server.Serve(ctx)
		if err != nil && ctx.Err() == nil {
			svc.failed(l.String(), err)
		}
	})
	return nil
}

func (r *run) stop() {
	r.cancel()
	r.metrics.UnregisterAll()
}

// Update opens and closes listeners so that they match the blocks. After an error the previous ones serve.
func (s *Set) Update(blocks []Block) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var previous []Block
	for _, l := range s.All() {
		previous = append(previous, l.Block)
	}
	if len(previous) > 0 || s.withheld { // else there is no client to protect, and replace tries every port
		if err := s.probe(previous, blocks); err != nil {
			return err
		}
	}
	if err := s.replace(blocks); err != nil {
		return errors.Join(err, s.replace(previous))
	}
	s.wanted = blocks
	return nil
}

// WithholdCTI keeps the ports of CSTA and Cisco listeners closed until OpenCTI. Their clients start their
// monitors once per connection, so they must not connect before the node can serve. Call it before Update.
func (s *Set) WithholdCTI() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.withheld = true
}

// OpenCTI opens the ports that WithholdCTI has kept closed, if any.
func (s *Set) OpenCTI() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.withheld = false
	return s.replace(s.wanted)
}

// probe tries the new addresses before any client is disconnected. If a listener that is about to close
// holds the port, only the host can be tried.
func (s *Set) probe(previous, next []Block) error {
	closing := without(previous, next)
	for _, b := range without(next, previous) {
		b.addresses = slices.Clone(b.addresses)
		for i, address := range b.addresses {
			host, port, _ := net.SplitHostPort(address)
			if slices.ContainsFunc(closing, func(o Block) bool { return o.usesPort(port) }) {
				b.addresses[i] = net.JoinHostPort(host, "0")
			}
		}
		l, err := s.bind(b)
		if err != nil {
			return err
		}
		l.closePorts()
	}
	return nil
}

func without(blocks, others []Block) []Block {
	return slices.DeleteFunc(slices.Clone(blocks), func(b Block) bool { return slices.ContainsFunc(others, b.equal) })
}

// replace leaves out the listeners that it cannot start.
func (s *Set) replace(blocks []Block) (failures error) {
	previous := s.All()
	var closing sync.WaitGroup
	for _, l := range previous {
		if !slices.ContainsFunc(blocks, l.equal) {
			closing.Go(l.close)
		}
	}
	closing.Wait()
	var next []*Listener
	for _, b := range blocks {
		if i := slices.IndexFunc(previous, func(l *Listener) bool { return l.equal(b) }); i >= 0 {
			next = append(next, previous[i])
			continue
		}
		if s.withheld && b.isCTI() {
			continue
		}
		l, err := s.add(b)
		if err != nil {
			failures = errors.Join(failures, err)
			continue
		}
		next = append(next, l)
	}
	s.open.Store(&next)
	return failures
}

func (s *Set) add(b Block) (*Listener, error) {
	l, err := s.bind(b)
	if err != nil {
		return nil, err
	}
	for _, svc := range s.services {
		if err := s.start(l, svc); err != nil {
			l.close()
			return nil, fmt.Errorf("start %s: %w", b, err)
		}
	}
	return l, nil
}

func (s *Set) bind(b Block) (l *Listener, err error) {
	l = &Listener{Block: b}
	if _, isSIP := b.Options.(registrar.Options); isSIP {
		err = l.bindSIP()
	} else {
		l.Port, err = s.listen(b.addresses[0])
	}
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", b, err)
	}
	return l, nil
}

func (l *Listener) bindSIP() (err error) {
	secure := ""
	if len(l.addresses) > 1 {
		secure = l.addresses[1]
	}
	l.SIP, err = sipnet.Listen(l.addresses[0], secure)
	if err == nil {
		l.Port = l.SIP.TCP
	}
	return err
}

// close returns when the listener's clients are disconnected.
func (l *Listener) close() {
	if l.run != nil {
		l.run.stop()
		<-l.run.done
	}
	l.closePorts()
}

func (l *Listener) closePorts() {
	_ = l.Port.Close() // its server may have closed it
	if l.SIP != nil {
		l.SIP.Close()
	}
}

// ReadTLS has the servers look for changed certificates now, instead of at their next handshake.
func (s *Set) ReadTLS() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.All() {
		if l.run != nil && l.run.ReadTLS != nil {
			l.run.ReadTLS()
		}
	}
}

// ClosePorts closes every port, when the node stops. It may be repeated.
func (s *Set) ClosePorts() {
	for _, l := range s.All() {
		l.closePorts()
	}
}
