package cstaface

import (
	"errors"
	"io"
	"net"
	"strconv"
	"syscall"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const closingTime = time.Second // how long the last frames of an association may take

// An association is one client's connection to a link, with everything that dies with it: monitors, registrations and
// the frames that wait to be written.
type association struct {
	f     *Face
	link  *link
	id    int
	conn  net.Conn
	since time.Time
	out   chan []byte   // frames for the writer; closed when the association ends
	gate  chan struct{} // closed when the association ends, for a reader that a black hole has stopped

	tapped   bool // it only writes the events for Options.Tap
	ended    bool
	surplus  bool // above the limit of its link: refused with its first message
	edition  int  // of ECMA-323, 0 = not yet known
	assumed  bool // the edition is our guess until the client's first message
	session  session
	status   registration
	monitors monitors
	lastRef  int // of monitors, registrations and snapshots

	pending map[int]string // our own requests without an answer, by invoke ID
	lastOwn int
	heard   time.Time
	misses  int
	sent    uint64 // frames
	lost    uint64 // event copies

	devices map[string]bool // whose IDs the session has requested
	records string          // cdrCrossRefID; "" = no transmission
	reports map[int]uint64  // unacknowledged call records, by invoke ID

	blind bool // a black hole: nothing is read or written
	late  bool // its path loses packets: what either side sends is kept until that ends
	kept  []func()

	lagging, behind delayLine // for Variety.MonitorLag and Variety.LinkLag
}

// welcome makes an association of a new connection.
func (f *Face) welcome(l *link, conn net.Conn) {
	f.lastID++
	a := &association{
		f: f, link: l, id: f.lastID, conn: conn, out: make(chan []byte, f.s.QueueFrames), gate: make(chan struct{}),
		surplus: f.opt.MaxAssociations > 0 && len(l.associations)+l.held >= f.opt.MaxAssociations,
		devices: map[string]bool{}, reports: map[int]uint64{},
		monitors: newMonitors(), pending: map[int]string{}, lastOwn: firstOwnID - 1, heard: f.s.Model.Now, since: f.s.Model.Now,
	}
	l.associations = append(l.associations, a)
	bridge, rejects := conn.(interface{ Reject() })
	if rejects = rejects && a.surplus && f.opt.Vendor.FreeAfter > 0; rejects {
		bridge.Reject()
	}
	f.s.Work.Go(a.read)
	f.s.Work.Go(a.write)
	f.s.Logger.Info("association accepted", "link", l.Number, "association", a.id, "peer", conn.RemoteAddr())
	if f.opt.Vendor.FromOne {
		a.lastOwn = 0
	}
	if !f.opt.ClientFirst && !rejects {
		status := f.status
		if a.surplus {
			status = "disabled"
		}
		a.edition, a.assumed = f.opt.Edition, true
		if f.opt.Vendor.FromOne {
			a.ask(a.systemStatus(status))
		} else {
			a.pending[0] = "SystemStatus"
			a.send(0, a.systemStatus(status))
		}
		if a.surplus {
			a.end("too many associations", false)
			return
		}
	}
	if f.opt.Keepalive > 0 {
		a.watch()
	}
	if f.opt.Vendor.Heartbeat > 0 {
		a.beat()
	}
}

// read handles what the client sends until the connection ends.
func (a *association) read() {
	for {
		id, body, err := readFrame(a.conn)
		if err != nil {
			a.f.s.Locked(func() {
				if errors.Is(err, syscall.ECONNRESET) {
					a.kept, a.late = nil, false // the client's kernel sends nothing again
				}
				a.arrive(func() {
					if errors.Is(err, errFrame) {
						a.violates(id, body, err.Error())
					}
					if !a.ended && err != io.EOF {
						a.holdPlace()
					}
					a.end(err.Error(), false)
				})
			})
			return
		}
		blind := false
		a.f.s.Locked(func() {
			if blind = a.blind; !blind {
				a.arrive(func() { a.receive(id, body) })
			}
		})
		if blind {
			<-a.gate
			return
		}
	}
}

// arrive deals with what came from the client, now or when its path loses nothing more.
func (a *association) arrive(f func()) {
	if a.late {
		a.kept = append(a.kept, f)
		return
	}
	f()
}

// delay keeps what either side sends for a time: TCP sends again what a path loses, and
// the client's kernel does so after its process has ended.
func (a *association) delay(d time.Duration) {
	a.late = true
	a.f.s.Model.After(d, func() {
		kept := a.kept
		a.kept, a.late = nil, false
		for _, f := range kept {
			f()
		}
	})
}

// write sends frames until the association ends.
func (a *association) write() {
	for frame := range a.out {
		if _, err := a.conn.Write(frame); err != nil {
			a.f.s.Locked(func() { a.end(err.Error(), true) })
			break
		}
	}
	a.conn.Close()
}

// silent reports whether nothing comes from the association any more, or for now.
func (a *association) silent() bool { return a.ended || a.blind || a.link.hung != nil }

// queue queues a message. A client that reads too slowly is dropped, never waited for.
func (a *association) queue(id int, w *writer) {
	if a.silent() {
		return
	}
	if a.late {
		a.kept = append(a.kept, func() { a.queue(id, w) })
		return
	}
	body := w.end()
	frame := makeFrame(id, body)
	if frame == nil {
		a.f.s.Logger.Error("message is longer than a frame", "association", a.id, "bytes", len(body))
		return
	}
	select {
	case a.out <- frame:
		a.sent++
		a.f.exchange(w.root, 0, 1)
	default:
		a.f.s.Model.Counts.Overflowed++
		a.end("the client reads too slowly: the queue is full", true)
	}
}

// ask sends a request of our own that the client answers.
func (a *association) ask(w *writer) {
	a.tell(w)
	a.pending[a.lastOwn] = w.root
}

// tell sends a request of our own that is never answered.
func (a *association) tell(w *writer) {
	if a.lastOwn++; a.lastOwn > lastInvokeID {
		a.lastOwn = firstOwnID
	}
	delete(a.reports, a.lastOwn)
	delete(a.pending, a.lastOwn)
	a.send(a.lastOwn, w)
}

// sendEvent sends one monitor's copy of an event.
func (a *association) sendEvent(m *monitor, ev *model.Event, state model.State) {
	if m.filtered[ev.Kind] || a.ended {
		return
	}
	if a.link.losing.Hits(a.f.rng) || a.silent() {
		a.f.s.Model.Counts.Lost++
		a.lost++
		return
	}
	a.f.s.Model.Counts.Sent++
	for _, w := range a.copies(m, ev, state) {
		a.sendCopy(m, w)
	}
}

// end closes the association: at once, or after what is queued has been written.
func (a *association) end(reason string, atOnce bool) {
	if a.ended {
		return
	}
	if !atOnce {
		a.behind.flush()
	}
	a.ended = true
	a.f.s.Model.Counts.Dropped++
	a.link.associations = model.Without(a.link.associations, a)
	a.f.routers.drop(a)
	a.session.expiry.Stop()
	close(a.gate)
	if atOnce || a.blind {
		host.Reset(a.conn)
	} else {
		// The connection may be gone already; then the writer notices by itself.
		_ = a.conn.SetDeadline(time.Now().Add(closingTime))
	}
	close(a.out)
	a.f.s.Logger.Info("association ended", "link", a.link.Number, "association", a.id, "peer", a.conn.RemoteAddr(), "reason", reason)
}

// nextRef mints a reference: decimal, from 1, never used twice in the life of the association.
func (a *association) nextRef() string {
	a.lastRef++
	return strconv.Itoa(a.lastRef)
}

// watch sends SystemStatus to a silent client and drops it after two without an answer (OmniPCX practice).
func (a *association) watch() {
	every := a.f.opt.Keepalive
	a.f.s.Model.After(every, func() {
		if a.ended {
			return
		}
		if a.f.s.Model.Now.Sub(a.heard) >= every && a.edition != 0 {
			if a.misses >= 2 {
				a.end("two keepalives unanswered", true)
				return
			}
			a.misses++
			a.ask(a.systemStatus(a.f.status))
		}
		a.watch()
	})
}

// violates keeps what the client sent against the standard.
func (a *association) violates(id int, body []byte, reason string) {
	a.f.s.Violate(host.Violation{Link: a.link.Number, Association: a.id, InvokeID: id, Reason: reason, Bytes: string(body)})
}
