package cstaface

import (
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// Face speaks CSTA XML for a switch. The switch's lock guards all of it.
type Face struct {
	s         *host.Switch
	opt       Options
	links     []*link
	lastID    int // of an association
	routers   routers
	numbers   *numbers
	exchanged map[string]Exchanged // by root element

	unacknowledged []uint64 // call records, oldest first

	status           string // what SystemStatus says
	rng              *rand.Rand
	slow, mute, deny []*host.Rule
}

// A link is one CTI port.
type link struct {
	*host.Port
	associations []*association
	held         int          // ended associations that still count
	hung         *model.Timer // while it is silent
	detached     *host.Rule   // refuses work while its server lacks the switch; may be nil or expired
	losing       host.Loss    // event copies
	// stale has the forgotten calls that this Connector has yet to notice, by device.
	stale map[string][]*model.Call
}

// New makes the CSTA face of a switch. The options have their defaults.
func New(s *host.Switch, opt Options) *Face {
	f := &Face{s: s, opt: opt, exchanged: map[string]Exchanged{}, status: "normal", rng: s.Rand(0x4641554c5453)}
	f.routers.f, f.numbers = f, newNumbers(opt.Numbering)
	s.Model.Router, s.Model.Unrouted = f.routers.ask, f.routers.forget
	if opt.Connectors {
		s.Model.Router, s.Model.Unrouted, s.Model.Forgetting = f.routers.askMonitors, f.routers.closeSilently, f.keepStale
	}
	for i, l := range opt.Links {
		x := &link{stale: map[string][]*model.Call{}}
		x.Port = s.NewPort(i+1, l, opt.Relisten, func(l net.Listener) { f.accept(x, l) })
		f.links = append(f.links, x)
	}
	return f
}

// Open lets clients connect.
func (f *Face) Open() {
	for _, l := range f.links {
		l.Open()
	}
}

// Close ends all links and associations.
func (f *Face) Close() {
	f.s.Look(func() {
		for _, l := range f.links {
			l.Port.Close()
			l.each(0, func(a *association) { a.end("the switch is shutting down", false) })
		}
	})
}

// each does something with the associations of a link, or with one of them if id isn't 0.
func (l *link) each(id int, do func(a *association)) {
	for _, a := range slices.Clone(l.associations) {
		if id == 0 || id == a.id {
			do(a)
		}
	}
}

func (f *Face) accept(l *link, from net.Listener) {
	for {
		conn, err := from.Accept()
		if err != nil {
			return
		}
		if f.opt.Wrap != nil {
			conn = f.opt.Wrap(conn)
		}
		f.s.Locked(func() { f.welcome(l, conn) })
	}
}

// Hear sends events to the monitors.
func (f *Face) Hear(events []*model.Event) {
	if f.s.Model.Habits.CalleeFirst {
		events = calleeFirst(events)
	}
	for _, ev := range events {
		if f.opt.Tap != nil {
			f.tap(ev)
		}
		for _, l := range f.links {
			l.each(0, func(a *association) { a.monitors.hear(ev, a.sendEvent) })
		}
		f.recordCall(ev)
	}
	f.numbers.release(f.s.Model, f.opt.Variety.LateMonitors)
}

// Rename says how the links name calls now. Like Names it is for who holds the switch.
func (f *Face) Rename() host.Rename { return f.opt.Rename }

// Names are the names of a call on each link, first link first.
func (f *Face) Names(id model.CallID) []string {
	var names []string
	for _, l := range f.links {
		names = append(names, f.opt.Rename.Name(l.Number, f.numbers.of(id)))
	}
	return names
}

// Exchanged counts one kind of message on all links.
type Exchanged struct {
	Received uint64 `json:"received"` // from clients
	Sent     uint64 `json:"sent"`     // to clients
}

// Exchanged says how often each message crossed a link, by its root element. A message that a fault kept back was not sent.
func (f *Face) Exchanged() (all map[string]Exchanged) {
	f.s.Look(func() { all = maps.Clone(f.exchanged) })
	return all
}

func (f *Face) exchange(name string, received, sent uint64) {
	n := f.exchanged[name]
	f.exchanged[name] = Exchanged{n.Received + received, n.Sent + sent}
}

// Association is one live association.
type Association struct {
	ID       int       `json:"id"`
	Link     int       `json:"link"` // from 1
	Peer     string    `json:"peer"`
	Since    time.Time `json:"since"`
	Edition  int       `json:"edition"` // 0 = not yet known
	Session  string    `json:"session,omitempty"`
	Monitors int       `json:"monitors"`
	Sent     uint64    `json:"frames_sent"`
	Lost     uint64    `json:"event_copies_lost"`
	Waiting  int       `json:"frames_waiting"`
}

// Associations returns the live associations, by link and then by age.
func (f *Face) Associations() []Association {
	all := []Association{}
	f.s.Locked(func() {
		for _, l := range f.links {
			l.each(0, func(a *association) {
				all = append(all, Association{
					ID: a.id, Link: l.Number, Peer: a.conn.RemoteAddr().String(), Since: a.since, Edition: a.edition, Session: a.session.id,
					Monitors: len(a.monitors.byRef), Sent: a.sent, Lost: a.lost, Waiting: len(a.out),
				})
			})
		}
	})
	return all
}
