package driver

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/holdline/holdline/linkd/internal/trace"
)

// Protocol describes a driver. Only Name and Open are required.
type Protocol struct {
	// Name is the value of the setting protocol. It is stored, so it must not change.
	Name string
	// LosesCalls is true if the switch can lose calls without an event. Each snapshot that a client requests
	// is then sent to the switch, instead of being answered from the state.
	LosesCalls bool
	// Softswitch is true if the switch reports all calls without monitors, so that the driver also follows
	// calls at no DN.
	Softswitch bool
	// GlobalQueues is true if the tenants of one server share the names of their queues.
	GlobalQueues bool
	// NoRoutePoints is true if the driver cannot route calls.
	NoRoutePoints bool
	// Settings declares the driver's own settings as a struct with the tags of package setting, or is nil.
	// A nil pointer to the struct puts them into a block with the protocol's name. A struct value puts them
	// among the switch's common settings. The block's pointer type may implement [SettingsChecker] and
	// [PasswordSettings]. Open reads the values with setting.Of from Link.Options.
	Settings any
	// Open connects with l.Dial and logs in. ctx limits only the opening. The error must wrap ErrDenied if the
	// switch has rejected the credentials.
	Open func(ctx context.Context, l *Link) (Conn, error)
	// Discover lists the switch's phones and queues over a connection of its own. contexts may select another
	// tenant than the switch's. It is nil if the protocol has no such lists.
	Discover func(ctx context.Context, l *Link, contexts []string) (Inventory, error)
	// TestLogin logs in over a connection of its own, for a protocol without Discover. Its error must wrap
	// ErrDenied if the switch has rejected the credentials. It may be nil.
	TestLogin func(ctx context.Context, l *Link) error
	// TraceDecoder decodes the messages that the driver records in Link.Trace. It may be nil.
	TraceDecoder *trace.Protocol
}

// Protocols lists the drivers of a node. The first one also serves a switch that names no protocol.
type Protocols []Protocol

// Find returns the driver of a protocol.
func (ps Protocols) Find(protocol string) (Protocol, bool) {
	i := slices.IndexFunc(ps, func(p Protocol) bool { return p.Name == protocol || protocol == "" })
	if i < 0 {
		return Protocol{}, false
	}
	return ps[i], true
}

// LosesCalls returns Protocol.LosesCalls of the named protocol.
func (ps Protocols) LosesCalls(protocol string) bool {
	return slices.ContainsFunc(ps, func(p Protocol) bool { return p.Name == protocol && p.LosesCalls })
}

// Named returns the driver of a protocol, or the zero value if there is none.
func (ps Protocols) Named(protocol string) Protocol {
	p, _ := ps.Find(protocol)
	return p
}

// Names returns the names of the protocols.
func (ps Protocols) Names() (names []string) {
	for _, p := range ps {
		names = append(names, p.Name)
	}
	return names
}

// Settings returns a pointer to a new struct that has the settings of all protocols, because a node's file and
// the Raft log keep them together for each switch.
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

// SettingsChecker is implemented by a Protocol.Settings whose values depend on each other.
type SettingsChecker interface {
	// Check returns an error for an invalid combination, and a pointer to the field that causes it.
	Check() (field any, err error)
}

// PasswordSettings is implemented by a Protocol.Settings whose switch requires a password.
type PasswordSettings interface {
	// PasswordPath returns the file with the password, or "" if the password is in the environment.
	PasswordPath() string
}
