package callgraph

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// A PBX names endpoints, queues and queue members; clients name DNs. The graph stores and reports DNs
// only, so a DN with several endpoints has one connection in a call and one agent state.

// Directory is the configuration that names are resolved against.
type Directory struct {
	Dialect Dialect

	Wanted  func(device string) bool // the device is monitored
	DN      func(name string) string // the DN with this number or alias; empty: none
	Aliases func(dn string) []string
	Kind    func(dn string) fsmpb.DeviceKind
	Context string // the dialplan context of the PBX's own phones
	// QueueWrapUp returns the wrap-up time of a queue's DN, or 0. It is nil if the PBX reports such times.
	QueueWrapUp func(queue string) time.Duration

	Scope      Scope // nil: calls are not followed
	Neighbours *Neighbours
	Owner      func(name string) Side // of an endpoint, queue or route point; nil: the PBX has one tenant

	Variables []string                             // that are attached data
	AgentIDs  bool                                 // members' names are agent IDs
	Level     func() uint32                        // the cluster's feature level; nil means the newest
	Keep      func(secret []byte) *fsmpb.SecretRef // stores collected digits outside the Raft log; nil: they are dropped
}

// Scope is the part of driver.State that selects the calls at no DN which a graph follows.
type Scope interface {
	HasJournal() bool
	PublicNumbers() []string
	ServerSharedWith() string
}

// Dialect is how a kind of PBX names its channels.
type Dialect struct {
	// Parse explains a channel's name. A checkpoint keeps only the name.
	Parse func(name string) NameParts
	// IsEndpoint reports whether a dial string calls a phone or a trunk.
	IsEndpoint func(dialString string) bool
	// Compare orders channel IDs, the oldest first if they show that.
	Compare func(a, b string) int
	// Predates reports whether two IDs prove that a is the older one.
	Predates func(a, b string) bool
	// Namespace is the XML namespace of the private data with a caller's name.
	Namespace string
	// ListsHolds means that lists show every hold.
	ListsHolds bool
	// ListsRegistered means that lists have only the registered phones, so that any other is out of service.
	ListsRegistered bool
	// HangupOvertakesExit means that a caller's hangup request can precede a queue's exit that has another reason.
	HangupOvertakesExit bool
}

// NameParts are the parts of a channel's name.
type NameParts struct {
	Endpoint   string // the phone or trunk; empty for the PBX's internal channels
	DialString string // calls the endpoint
	Suffix     string // distinguishes the channel from the endpoint's others
	SecondHalf bool   // of a local pair: it runs the dialplan
	Helper     bool   // such as a room's announcer, which may be in lists without events or the other way round
}

// NewDirectory returns the directory of a switch's state.
func NewDirectory(s driver.State, of Dialect) Directory {
	return Directory{
		Dialect: of, Aliases: s.Aliases, Kind: s.Kind, DN: s.DN, Scope: s, Level: s.Level,
		Wanted: func(device string) bool { return !isForeign(device) && s.Wanted(device) },
	}
}

// at reports whether the cluster has reached a feature level.
func (d Directory) at(level uint32) bool { return d.Level == nil || d.Level() >= level }

// Resolve returns the DN for a name, or the name itself if it is not a DN or an alias.
func (d Directory) Resolve(name string) string { return cmp.Or(d.DN(name), name) }

// Names returns a DN followed by its aliases.
func (d Directory) Names(dn string) []string { return append([]string{dn}, d.Aliases(dn)...) }

// sortedByAge sorts channels, the oldest first.
func (d Directory) sortedByAge(list []*Channel) []*Channel {
	slices.SortFunc(list, func(a, b *Channel) int { return d.Dialect.Compare(a.ID, b.ID) })
	return list
}
