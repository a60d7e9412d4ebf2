package amiface

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/internal/impair"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// Options say how the switch speaks AMI. The zero value of each field means its default.
type Options struct {
	// Ports are the listeners for clients; none means that AMI isn't spoken.
	Ports []net.Listener
	// Relisten opens a port, from 0, again after a fault that refused connections.
	Relisten func(port int) (net.Listener, error)
	// User and Secret are who may log in. Default "cti" and "secret".
	User, Secret string
	// Setup says how this Asterisk differs from a plain one.
	Setup Setup
}

// SetDefaults fills in what was left out.
func (o *Options) SetDefaults() error {
	o.User, o.Secret = cmp.Or(o.User, "cti"), cmp.Or(o.Secret, "secret")
	return nil
}

// Face is the switch as an Asterisk. The switch's lock guards all of it.
type Face struct {
	impaired impair.Faults
	detached map[int]time.Time // by link: until when its server lacks the switch
	s        *host.Switch
	opt      Options
	rng      *rand.Rand
	ports    []*port
	sessions []*session
	book     book
	verbose  int       // lines in the verbose log
	last     time.Time // of the last event: no two have the same
	started  time.Time // of the process
}

type port struct{ *host.Port }

// New makes the AMI face of a switch. The options have their defaults.
func New(s *host.Switch, opt Options) *Face {
	f := &Face{detached: make(map[int]time.Time), s: s, opt: opt, rng: s.Rand(0x414d49), started: time.Now()}
	f.book = book{f: f, m: s.Model, calls: make(map[model.CallID]*call), tracking: make(map[string]string), versions: make(map[string]uint64)}
	s.Model.Forgotten = func(id model.CallID) { delete(f.book.calls, id) }
	if s.Model.RouteWait() > 0 {
		s.Model.Router = func(*model.Call, string) bool { return true } // the dialplan holds the call
	}
	for i, l := range opt.Ports {
		x := &port{}
		x.Port = s.NewPort(i+1, l, opt.Relisten, func(l net.Listener) { f.accept(i+1, l) })
		f.ports = append(f.ports, x)
	}
	return f
}

// Open lets clients connect.
func (f *Face) Open() {
	for _, p := range f.ports {
		p.Open()
	}
}

// Close ends all connections.
func (f *Face) Close() {
	f.s.Look(func() {
		for _, p := range f.ports {
			p.Port.Close()
		}
		f.drop(0)
	})
}

// drop ends the connections to a port; 0: to all.
func (f *Face) drop(link int) {
	for _, x := range slices.Clone(f.sessions) {
		if link == 0 || link == x.link {
			x.end()
		}
	}
}

// Hear tells of events as Asterisk does.
func (f *Face) Hear(events []*model.Event) {
	for _, ev := range events {
		f.book.hear(ev)
	}
	for _, hangup := range slices.Backward(f.book.late) {
		hangup()
	}
	f.book.late = nil
}

// Cause causes a fault of ports and connections.
func (f *Face) Cause(x host.Fault) (known bool, err error) {
	if done, err := f.impaired.Cause(x, f.s.Model.Now); done {
		return true, err
	}
	switch x.Kind {
	case "drop", "crash":
		f.drop(x.Link)
		if x.Kind == "crash" && x.Restart {
			f.started = time.Now().Add(x.Duration())
		}
	case "detach":
		for _, p := range f.ports {
			if x.About(p.Number) {
				f.detached[p.Number] = f.s.Model.Now.Add(x.Duration())
			}
		}
		f.s.Model.After(x.Duration(), func() { f.drop(x.Link) }) // a session does not continue after lost events
		return true, nil
	case "clear":
		clear(f.detached)
	case "refuse":
	default:
		return false, nil
	}
	for _, p := range f.ports {
		switch {
		case x.Kind == "clear":
			p.Allow()
		case x.Kind != "drop" && x.About(p.Number):
			p.Refuse(x.Duration())
		}
	}
	return true, nil
}

// tell sends an event to everybody.
func (f *Face) tell(name string, headers ...any) {
	now := f.s.Model.Now
	if !now.After(f.last) {
		now = f.last.Add(time.Microsecond)
	}
	f.last = now
	text := fmt.Sprintf("Event: %s\r\nPrivilege: call,all\r\nTimestamp: %d.%06d\r\n", name, now.Unix(), now.Nanosecond()/1000) + lines(headers) + "\r\n"
	for _, s := range slices.Clone(f.sessions) {
		if s.booted && !s.isDetached() && !f.impaired.Loses(s.link, f.rng) {
			s.write(text)
		}
	}
}

// lines writes headers: key, value, key, value …; a channel is written with all that is said of one, behind its prefix.
func lines(headers []any) (text string) {
	for i := 0; i+1 < len(headers); i += 2 {
		if c, ok := headers[i+1].(*channel); ok {
			text += c.lines(headers[i].(string))
		} else {
			text += fmt.Sprintf("%v: %v\r\n", headers[i], headers[i+1])
		}
	}
	return text
}
