package relay

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"sync"

	"github.com/holdline/holdline/cmd/bench/traffic/wire"
	"github.com/holdline/holdline/transport/csta"
)

// Relay runs between a switch and one T-Server.
type Relay struct {
	link     net.Conn
	listener net.Listener
	devices  []string
	refs     map[string]string // the switch's cross references, and their devices
	ctx      context.Context   // until Close
	cancel   context.CancelFunc
	work     sync.WaitGroup

	mu   sync.Mutex
	told net.Conn      // the T-Server's; nil: there is none
	out  []byte        // for it
	wake chan struct{} // one slot
	err  error
}

// Open connects to a switch that has the devices, and listens for the T-Server.
func Open(ctx context.Context, link string, devices []string) (*Relay, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", link)
	if err != nil {
		return nil, err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		conn.Close()
		return nil, err
	}
	r := &Relay{link: conn, listener: l, devices: devices, refs: make(map[string]string), wake: make(chan struct{}, 1)}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r, nil
}

// Go runs a part of it until Close. Nothing is told any more once it has ended.
func (r *Relay) Go(part func(ctx context.Context) error) {
	r.work.Go(func() { r.Fail(part(r.ctx)) })
}

// Keep has an event kept: a frame, as the T-Server is to have it. Tell is for what is kept.
type Keep func(ctx context.Context, event []byte) error

// Run monitors the devices and serves the T-Server until Close. keep gets one event after the
// other.
func (r *Relay) Run(keep Keep) {
	r.Go(func(ctx context.Context) error { return r.hear(ctx, keep) })
	r.work.Go(r.serve)
}

// Address is where the T-Server connects.
func (r *Relay) Address() string { return r.listener.Addr().String() }

// Tell writes the frame of an event to the T-Server, soon and in turn.
func (r *Relay) Tell(frame []byte) {
	r.mu.Lock()
	r.out = append(r.out, frame...)
	r.mu.Unlock()
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// hear monitors the devices and has their events kept.
func (r *Relay) hear(ctx context.Context, keep Keep) error {
	var ask []byte
	for i, d := range r.devices {
		ask = wire.Message(ask, fmt.Sprintf("%04d", i), "MonitorStart", "<monitorObject><deviceObject>"+d+"</deviceObject></monitorObject>")
	}
	if _, err := r.link.Write(ask); err != nil {
		return err
	}
	var encoder csta.Encoder
	return messages(r.link, func(invoke uint16, m csta.Message) error {
		switch m := m.(type) {
		case *csta.MonitorStartResponse:
			if int(invoke) >= len(r.devices) {
				return fmt.Errorf("the switch responded to request %d, which was never sent", invoke)
			}
			r.refs[m.MonitorCrossRefID] = r.devices[invoke]
		case csta.Event:
			ref := m.Monitor()
			*ref = r.refs[*ref] // the T-Server's is the device
			frame, err := encoder.AppendMessage(nil, csta.EventInvokeID, csta.Declaration, m, csta.Ed6)
			if err != nil {
				return err
			}
			return keep(ctx, frame)
		}
		return nil
	})
}

// serve serves the T-Server.
func (r *Relay) serve() {
	conn, err := r.listener.Accept()
	if err != nil {
		return
	}
	r.mu.Lock()
	r.told = conn
	r.mu.Unlock()
	ended := make(chan struct{})
	r.work.Go(func() { r.write(conn, ended) })
	r.Tell(wire.Message(nil, "0000", "SystemStatus", "<systemStatus>normal</systemStatus>"))
	_ = messages(conn, func(invoke uint16, m csta.Message) error {
		if m, ok := m.(*csta.MonitorStart); ok {
			r.Tell(wire.Message(nil, fmt.Sprintf("%04d", invoke), "MonitorStartResponse", "<monitorCrossRefID>"+m.MonitorObject.DeviceObject.Value+"</monitorCrossRefID>"))
		}
		return nil
	})
	conn.Close()
	close(ended)
}

// write writes what waits, all at once.
func (r *Relay) write(conn net.Conn, ended chan struct{}) {
	var out []byte
	for {
		select {
		case <-r.wake:
		case <-ended:
			return
		}
		r.mu.Lock()
		out, r.out = r.out, out[:0]
		r.mu.Unlock()
		if _, err := conn.Write(out); err != nil {
			conn.Close()
		}
	}
}

// Fail ends the T-Server's line: an event can't be told any more.
func (r *Relay) Fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err == nil {
		r.err = err
	}
	r.cancel()
	if r.told != nil {
		r.told.Close()
	}
}

// Done is closed when it has failed or is closed.
func (r *Relay) Done() <-chan struct{} { return r.ctx.Done() }

// Err is why it ended; nil: it runs.
func (r *Relay) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// Close ends it and waits until nothing runs any more.
func (r *Relay) Close() {
	r.Fail(net.ErrClosed)
	r.link.Close()
	r.listener.Close()
	r.work.Wait()
}

// messages calls each with every message that comes, until one fails or the connection ends.
func messages(conn net.Conn, each func(invoke uint16, m csta.Message) error) error {
	in := bufio.NewReaderSize(conn, 256<<10)
	var decoder csta.Decoder
	var buf []byte
	for {
		f, err := csta.ReadFrame(in, buf, 0)
		if err != nil {
			return err
		}
		buf = f.Body[:0]
		m, _, err := decoder.Decode(f.Body)
		if err == nil {
			err = each(f.InvokeID, m)
		}
		if err != nil {
			return err
		}
	}
}
