package eslface

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/internal/impair"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// Neighbour is the domain of the second tenant.
const Neighbour = "neighbour.example"

const (
	// neighbourLag is how much later the second tenant repeats each move of the first.
	neighbourLag = 300 * time.Millisecond
	// recoveryTime passes between the start after a crash and "sofia recover".
	recoveryTime = 500 * time.Millisecond
)

// Options say how the switch serves its event socket. The zero value of each field means its default.
type Options struct {
	// Ports are the listeners for clients; none means that there is no event socket.
	Ports []net.Listener
	// Relisten opens a port, from 0, again after a fault that refused connections.
	Relisten func(port int) (net.Listener, error)
	// Password defaults to "secret", and Domain, the tenant of the model's devices, to "pbx.example".
	Password, Domain string
	// ACL has the addresses that may connect. The zero value allows all.
	ACL netip.Prefix
	// Threads lets events change places, also those of one channel, as with FusionPBX's several event threads.
	Threads bool
	// TwoTenants adds the tenant Neighbour. It has the same numbers and calls, and accepts no commands.
	TwoTenants bool
	// NoCallcenter removes the commands and events of mod_callcenter.
	NoCallcenter bool
}

// SetDefaults fills in what was left out.
func (o *Options) SetDefaults() error {
	o.Password, o.Domain = cmp.Or(o.Password, "secret"), cmp.Or(o.Domain, "pbx.example")
	return model.BadIf(o.TwoTenants && o.Domain == Neighbour, "the domain %s is the second tenant's", Neighbour)
}

// Face is the switch as a FreeSWITCH. The switch's lock guards all of it.
type Face struct {
	impaired impair.Faults
	detached map[int]time.Time // by link: until when its server lacks the switch
	s        *host.Switch
	opt      Options
	rng      *rand.Rand
	ports    []*host.Port
	sessions []*session
	tenants  []*tenant // the model's comes first

	core       string // Core-UUID
	sequence   int    // the last Event-Sequence
	recovering bool   // the channels do not exist yet
	listed     []*channel
	batch      []event  // fired, and not yet delivered
	later      []func() // fire the last events of the batch
}

// event is a numbered event in the plain format.
type event struct {
	kind string // its name, or the subclass of CUSTOM
	text string
}

// New makes the event socket of a switch. The options have their defaults.
func New(s *host.Switch, opt Options) *Face {
	f := &Face{detached: make(map[int]time.Time), s: s, opt: opt, rng: s.Rand(0x45534c)}
	f.core, f.tenants = f.uuid(), []*tenant{newTenant(f, opt.Domain)}
	if opt.TwoTenants {
		f.tenants = append(f.tenants, newTenant(f, Neighbour))
	}
	s.Model.Forgotten = func(id model.CallID) { f.inEachTenant(func(t *tenant) { t.forget(id) }) }
	for i, l := range opt.Ports {
		f.ports = append(f.ports, s.NewPort(i+1, l, opt.Relisten, func(l net.Listener) { f.accept(i+1, l) }))
	}
	return f
}

func (f *Face) uuid() string {
	return fmt.Sprintf("%08x-%04x-4000-8000-%012x", f.rng.Uint32(), f.rng.IntN(1<<16), f.rng.Int64N(1<<48))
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
			p.Close()
		}
		f.drop(host.Fault{})
	})
}

func (f *Face) drop(x host.Fault) {
	for _, s := range f.sessions {
		if x.About(s.link) {
			s.conn.Close()
		}
	}
}

// Hear fires the events that correspond to the model's.
func (f *Face) Hear(events []*model.Event) {
	f.inEachTenant(func(t *tenant) {
		for _, ev := range events {
			t.hear(ev)
		}
	})
}

func (f *Face) inEachTenant(do func(*tenant)) {
	do(f.tenants[0])
	f.deliver()
	for _, t := range f.tenants[1:] {
		f.s.Model.After(neighbourLag, func() { do(t); f.deliver() })
	}
}

// Cause causes a fault of ports and connections, or a restart.
func (f *Face) Cause(x host.Fault) (known bool, err error) {
	if done, err := f.impaired.Cause(x, f.s.Model.Now); done {
		return true, err
	}
	switch x.Kind {
	case "drop", "crash", "recover":
		f.drop(x)
	case "detach":
		for _, p := range f.ports {
			if x.About(p.Number) {
				f.detached[p.Number] = f.s.Model.Now.Add(x.Duration())
			}
		}
		f.s.Model.After(x.Duration(), func() { f.drop(x) }) // a session does not continue after lost events
		return true, nil
	case "clear":
		clear(f.detached)
	case "refuse":
	default:
		return false, nil
	}
	if x.Restart && x.Kind == "crash" || x.Kind == "recover" {
		f.drop(host.Fault{})
		f.core, f.sequence, f.listed, f.recovering = f.uuid(), 0, nil, x.Kind == "recover"
	}
	if core := f.core; x.Kind == "recover" {
		f.s.Model.After(x.Duration()+recoveryTime, func() {
			if f.core == core {
				f.recover()
			}
		})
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

// recover is "sofia recover". It restores the bridged calls of the model's tenant that the last process
// had, unless they are held or came from a queue. The model forgets all others.
func (f *Face) recover() {
	f.recovering, f.listed = false, nil
	t, m := f.tenants[0], f.s.Model
	for _, other := range f.tenants[1:] {
		for _, c := range other.all() {
			other.forget(c.id)
		}
	}
	for _, live := range m.Calls.All() {
		c := t.call(live.ID)
		if len(c.channels) != 2 || slices.ContainsFunc(c.channels, func(x *channel) bool {
			return x.core == f.core || x.peer == nil || x.state != "ACTIVE" || x.agent != nil || x.consults != nil
		}) {
			m.Calls.Forget(live)
			continue
		}
		a, b := c.channels[0].bridgeA, c.channels[0].bridgeA.peer
		b.state = "DOWN"
		for _, x := range []*channel{a, b} {
			x.set("variable_recovered", "true", "Other-Leg-Unique-ID", "")
			x.core, x.app = f.core, ""
			t.create(x)
		}
		t.bridge(a, b)
	}
	f.deliver()
}

// number takes the next Event-Sequence, and returns the first headers of an event.
func (f *Face) number(name string) string {
	f.sequence += 1 + f.rng.IntN(3)
	return plain("Event-Name", name, "Core-UUID", f.core, "Event-Date-Timestamp", fmt.Sprint(f.s.Model.Now.UnixMicro()), "Event-Sequence", fmt.Sprint(f.sequence))
}

// fire announces an event of a call. Until the recovery, the model's calls do not exist in FreeSWITCH.
func (f *Face) fire(kind string, x *channel, headers ...string) {
	if !f.recovering {
		f.announce(kind, x, headers...)
	}
}

// announce adds an event to the batch. A kind with "::" is a subclass of CUSTOM, and x may be nil.
func (f *Face) announce(kind string, x *channel, headers ...string) {
	ev := event{kind: kind}
	if strings.Contains(kind, "::") {
		ev.text = plain("Event-Subclass", kind) + f.number("CUSTOM")
	} else {
		ev.text = f.number(kind)
	}
	if x != nil {
		ev.text += x.describe()
	}
	ev.text += plain(headers...) + "\n"
	f.batch = append(f.batch, ev)
}

// either numbers the events of two threads in one order, and delivers them in either.
func (f *Face) either(first, second func()) {
	start := len(f.batch)
	first()
	middle := len(f.batch)
	second()
	if f.rng.IntN(2) == 0 {
		f.batch = slices.Concat(f.batch[:start], f.batch[middle:], f.batch[start:middle])
	}
}

// deliver ends the batch, and queues it for every connection.
func (f *Face) deliver() {
	for i := 0; i < len(f.later); i++ { // one may add another
		f.later[i]()
	}
	for i := 1; f.opt.Threads && i < len(f.batch); i++ {
		if b := f.batch; f.rng.IntN(10) == 0 {
			b[i-1], b[i] = b[i], b[i-1]
		}
	}
	for _, s := range f.sessions {
		s.queue(f.batch)
	}
	f.batch, f.later = nil, nil
}

// plain writes pairs of a name and a value. Like FreeSWITCH, it has no header with an empty value,
// and does not encode what looks encoded.
func plain(headers ...string) string {
	var b strings.Builder
	for i := 0; i < len(headers); i += 2 {
		if headers[i+1] == "" {
			continue
		}
		b.WriteString(headers[i] + ": ")
		for value := headers[i+1]; value != ""; value = value[1:] {
			c := value[0]
			escape := c == '%' && len(value) > 2 && strings.Trim(value[1:3], "0123456789ABCDEF") == ""
			if c <= ' ' || c > '~' || strings.IndexByte("\"#%&+:;<=>?@[\\]^`{|}", c) >= 0 && !escape {
				fmt.Fprintf(&b, "%%%02X", c)
			} else {
				b.WriteByte(c)
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}
