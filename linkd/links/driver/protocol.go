package driver

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/trace"
)

// Protocol is a link driver: all that package links has to know to use it.
type Protocol struct {
	Name string // as Switch.Protocol has it
	// Level is the feature level of the cluster from which it drives: a driver's facts
	// must mean the same to every node.
	Level uint32
	// Forgets says that such a switch may lose calls without a word: then a client's
	// snapshot is asked of the switch each time, however well the state is known.
	Forgets bool
	// Softswitch says that the switch reports its whole PBX without monitors, so that the driver follows
	// calls at no DN too.
	Softswitch bool
	// GlobalQueues says that tenants of one server share the names of their queues.
	GlobalQueues bool
	// NoRoutePoints says that the driver refuses to route calls.
	NoRoutePoints bool
	// Settings are a switch's for this driver alone: a struct with the tags of package
	// setting. In a node's file they stand among those of every switch, or, if this is a nil
	// pointer to the struct, in a block of the protocol's name; that may be Checked and
	// Guarded. Nil: there are none.
	Settings any
	// Open connects and associates.
	Open func(ctx context.Context, l *Link) (Conn, error)
	// Discover lists the phones and queues over a connection of its own. contexts may select another
	// tenant than the switch's. Nil: the protocol has no such lists.
	Discover func(ctx context.Context, l *Link, contexts []string) (Inventory, error)
	// TestLogin logs in over a connection of its own, for a protocol without Discover. Its error is ErrDenied
	// if the switch rejects the password. May be nil.
	TestLogin func(ctx context.Context, l *Link) error
	// Said reads what the driver had Link.Trace keep, for people. Nil: nothing.
	Said *trace.Protocol
}

// Protocols are the drivers that a node has. The first one is also what a switch without
// a protocol speaks.
type Protocols []Protocol

// Find gives the driver of a switch's protocol, if the cluster's feature level lets it
// drive.
func (ps Protocols) Find(protocol string, level uint32) (Protocol, bool) {
	i := slices.IndexFunc(ps, func(p Protocol) bool { return p.Name == protocol || protocol == "" })
	if i < 0 || level < ps[i].Level {
		return Protocol{}, false
	}
	return ps[i], true
}

// Forgets tells whether a switch of a protocol may lose calls without a word.
func (ps Protocols) Forgets(protocol string) bool {
	return slices.ContainsFunc(ps, func(p Protocol) bool { return p.Name == protocol && p.Forgets })
}

// Named returns the driver of a protocol at any feature level; the zero value if there is none.
func (ps Protocols) Named(protocol string) Protocol {
	p, _ := ps.Find(protocol, math.MaxUint32)
	return p
}

// Names are the protocols' names.
func (ps Protocols) Names() (names []string) {
	for _, p := range ps {
		names = append(names, p.Name)
	}
	return names
}

// Settings makes a struct, and gives a pointer to it, that has the settings of each
// protocol: as the file and the log know them they are one switch's.
func (ps Protocols) Settings() any {
	var fields []reflect.StructField
	for i, p := range ps {
		if p.Settings == nil {
			continue
		}
		f := reflect.StructField{Name: fmt.Sprintf("Protocol%d", i), Type: reflect.TypeOf(p.Settings), Tag: `hcl:",inline"`}
		if f.Type.Kind() == reflect.Pointer {
			f.Tag = reflect.StructTag(fmt.Sprintf(`hcl:"%s,block"`, p.Name))
		}
		fields = append(fields, f)
	}
	return reflect.New(reflect.StructOf(fields)).Interface()
}

// Checked are settings that must suit each other.
type Checked interface {
	// Check says what is wrong, and points at the field that is to blame.
	Check() (field any, err error)
}

// Guarded are settings of a switch that wants a user's password.
type Guarded interface {
	// PasswordPath is the file that has it; empty: it is in the environment.
	PasswordPath() string
}

// Link is what a driver is told of the link that it is to open.
type Link struct {
	Name, Switch string
	Cluster      string          // its ID
	Address      string          // host:port
	Addresses    []string        // of the switch's links in an order that is the same on all nodes
	Own          int             // index of this link's in Addresses
	Options      []*fsmpb.Option // of the switch and of the link, which count more
	Application  string          // Holdline's name to a switch that wants one
	Limits
	Dial     func(ctx context.Context, address string) (net.Conn, error)
	Password func() (string, error) // of the switch's user; it is never logged
	// TokenFile is the path of this node's Bearer token; empty: the password is used.
	TokenFile string
	// Memory outlives the connection: each Open of one link on one node gets the same. May be nil.
	Memory *sync.Map
	State  State
	Odd    func(what string) // counts what was forgiven or skipped, by what it was
	Logger hclog.Logger
	// Trace keeps what is said on the link, but for what lets its user in.
	Trace *trace.Source
	// Files are the paths that this node's own configuration gives for the switch, by setting.
	Files map[string]string
	// MayOverhear reports whether a client may listen to, or else record, a call with some devices.
	MayOverhear func(client string, listens bool, devices []string) bool
	// Overheard lists the obeyed requests to record or listen to live calls, for a switch that cannot
	// store their clients.
	Overheard func() []*Order
	// Siblings returns this node's open connections of the switch's other links. May be nil.
	Siblings func() []Conn
	// Alternatives returns the other addresses of the switch's enabled links. Unlike Addresses, it follows
	// changes of the configuration. May be nil.
	Alternatives func() []string
	// Shared is the same for all links of this node, for a driver whose links share connections. May be nil.
	Shared *sync.Map
	// Reached reports that a shared connection has reached the switch without this link's Dial. May be nil.
	Reached func()
	// LoggedIn receives the result of Discover's login: nil, or an error that is ErrDenied if the switch
	// has rejected it. May be nil.
	LoggedIn func(error)
	// WatchTLS wraps the loading of the link's TLS configuration, which is nil without TLS. May be nil.
	WatchTLS func(load func() (*tls.Config, error)) (*tls.Config, error)
	// Via is the node through which Dial tunnels; empty: none.
	Via string
	// Relay is for a driver that relays messages. Nil: it relays none.
	Relay Relay
}

// ReportLogin passes a result to LoggedIn. rejection is the protocol's error for a wrong password.
func (l *Link) ReportLogin(err, rejection error) {
	if errors.Is(err, rejection) {
		err = ErrDenied
	}
	if l.LoggedIn != nil {
		l.LoggedIn(err)
	}
}

// Relay is what a driver needs to relay a switch's messages to clients.
type Relay interface {
	// On reports whether the switch is relayed now, and Driven whether this link is the active one.
	On() bool
	Driven() bool
	// MonitorData is the private data that a device's clients gave in MonitorStart.
	MonitorData(device string) []byte
	// Answered reports whether the state knows a call, and has it as answered.
	Answered(call string) (known, answered bool)
	// Keep stores secret values in memory.
	Keep(secrets []byte) *fsmpb.SecretRef
}

// Limits hold for every driver.
type Limits struct {
	Associate      time.Duration // the association must be complete so long after the connection
	RequestTimeout time.Duration // an answer is waited for so long
	WriteTimeout   time.Duration // a message must be written within it
	MaxOutstanding int           // requests without an answer at once
	PerSecond      float64       // requests of all kinds but keepalives; 0: no limit
	Stall          time.Duration // facts may wait so long for the log before the connection is closed
}

// State is what a driver may ask of the state about its switch. It never reads more.
type State interface {
	// Kind tells what a device is, and Wanted whether somebody wants it watched.
	Kind(device string) fsmpb.DeviceKind
	Wanted(device string) bool
	// Aliases are a device's other names.
	Aliases(device string) []string
	// Known names a device for which the switch answers; empty: none is known.
	Known() string
	// Led counts the claims of the switch and tells whether the last one was made for
	// another link than this node's of that name, and may hold still.
	Led() (claim uint64, others bool)
	// Compared tells whether a device was compared with the switch since a claim.
	Compared(claim uint64) bool
	// Last tells where a device's events stood when they were last applied.
	Last(device string) Place
	// Parts are a device's parts in calls.
	Parts(device string) []Part
	// Heard tells whether facts of an event were applied, and whether all of them are
	// known to have been.
	Heard(event string) (some, all bool)
}

// Directory is implemented by a State that can resolve aliases.
type Directory interface {
	// DN returns the device that has a name as its ID or as an alias; empty if there is none.
	DN(name string) string
}

// Notebook is implemented by a State that stores the notes of a switch's facts.
type Notebook interface {
	// KeepsNotes reports whether the cluster's feature level permits notes.
	KeepsNotes() bool
	// Note returns one note; empty if there is none.
	Note(key string) string
	// Notes returns a copy of all notes, as of one Raft log entry.
	Notes() map[string]string
}

// Scope is implemented by a State that can tell a softswitch's driver which calls to follow.
type Scope interface {
	// HasJournal reports whether the switch's calls are recorded for applications.
	HasJournal() bool
	// PublicNumbers returns the setting public_numbers.
	PublicNumbers() []string
	// ServerSharedWith returns another switch with a link to the same address; empty if there is none.
	ServerSharedWith() string
}

// Advice is a setting that a driver finds missing.
type Advice struct {
	Name   string // of a kind of finding; status reports any other name as assumption_broken
	Text   string // completes "the switch ..."
	Remedy string
}

// Names of Advice, for drivers that cannot import the internal catalogue of findings.
const (
	AliasMissing         = "alias_missing"
	PublicNumbersMissing = "public_numbers_missing"
	ModuleMissing        = "module_missing"
	ContextMissing       = "context_missing"
	ContextDiffers       = "context_differs"
	DNMissing            = "dn_missing"
	AgentMissing         = "agent_missing"
)

// Adviser is implemented by a Conn that finds missing settings.
type Adviser interface {
	Advice() []Advice
}

// Sessions is implemented by a State that knows the clients' sessions.
type Sessions interface {
	// Attachment identifies the client's connection that holds a session; 0 if none does.
	Attachment(session uint64) uint64
}

// Routes reports whether the cluster's feature level has durable routing dialogues. Below it, a
// route request would end at once and move a call that another application may be routing.
func Routes(s State) bool {
	r, ok := s.(interface{ Routes() bool })
	return ok && r.Routes()
}

// Level returns the cluster's feature level; 0 if the State does not tell it.
func Level(s State) uint32 {
	if l, ok := s.(interface{ Level() uint32 }); ok {
		return l.Level()
	}
	return 0
}

// Place is where a device's events stand, where the switch numbers them.
type Place struct {
	Subscription string
	Sequence     uint32
}

// Part is a device's part in a call.
type Part struct {
	Tracking []string // IDs of the call at the switch, the present one first
	Talking  int      // parties that are connected or hold, if the device is one of them
	Holds    bool     // the device does

	Calling, Called string // who called whom: they may be gone

	Parties []Party // all connections of the call, the device's own included
}

// Party is one connection of a call.
type Party struct {
	Device string
	State  fsmpb.ConnectionState
}
