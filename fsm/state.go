package fsm

import (
	"io"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The objects of the state, so that a reader needs one import.
type (
	Call              = fsmpb.Call
	Connection        = fsmpb.Connection
	Device            = fsmpb.Device
	Switch            = fsmpb.Switch
	Link              = fsmpb.Link
	Node              = fsmpb.Node
	Session           = fsmpb.Session
	Monitor           = fsmpb.Monitor
	Intent            = fsmpb.Intent
	Route             = fsmpb.Route
	RouteRegistration = fsmpb.RouteRegistration
	Tombstone         = fsmpb.Tombstone
	Token             = fsmpb.Token
	Action            = fsmpb.Action
	Client            = fsmpb.Client
	Plan              = fsmpb.Plan
	Step              = fsmpb.Step
	Alarm             = fsmpb.Alarm
	SignOn            = fsmpb.SignOn
	Record            = fsmpb.Record
)

// State is an immutable view of the replicated state. The objects that its methods return are
// shared: copy one before you change it.
type State state.View

// dataOf is no method, and no exported function that calls it may be inlined: either would make
// every importer compile the tables again (see state.View).
//
//go:noinline
func dataOf(s *State) *state.Data { return state.DataOf((*state.View)(s)) }

// Index is the Raft index of the last applied entry.
//
//go:noinline
func (s *State) Index() uint64 { return dataOf(s).Index }

// Term is the Raft term of the last applied entry.
//
//go:noinline
func (s *State) Term() uint64 { return dataOf(s).Term }

// TimeMS is the log time of the last applied entry, in ms since the Unix epoch.
//
//go:noinline
func (s *State) TimeMS() int64 { return dataOf(s).TimeMS }

// ClusterID is empty until the cluster is bootstrapped.
//
//go:noinline
func (s *State) ClusterID() string { return dataOf(s).ClusterID }

// Seeding reports whether the leader has yet to commit the rest of a new cluster's configuration.
//
//go:noinline
func (s *State) Seeding() bool { return dataOf(s).Seeding }

// Generation counts the cluster's recoveries from a single node.
//
//go:noinline
func (s *State) Generation() uint64 { return dataOf(s).Generation }

// CallByLinkage returns the switch's only live call that has, or once had, a linkage ID.
func (s *State) CallByLinkage(sw, linkage string) (*Call, bool) {
	if ids := dataOf(s).CallsWithTrait(state.LinkageTrait(sw, linkage)); len(ids) == 1 {
		return s.Call(ids[0])
	}
	return nil, false
}

// Level is the committed feature level.
//
//go:noinline
func (s *State) Level() uint32 { return dataOf(s).Level }

// Formed is the feature level at which the cluster was formed, or 0 if that was below
// LevelOperators. Access that is closed by default in new clusters stays open in those.
//
//go:noinline
func (s *State) Formed() uint32 { return dataOf(s).Formed }

// Hash returns the newest state hash and the index of the entry after which it was taken.
func (s *State) Hash() (hash, index uint64) { return dataOf(s).Hash, dataOf(s).HashIndex }

// Counters are the totals since the cluster was formed.
//
//go:noinline
func (s *State) Counters() *fsmpb.Counters { return dataOf(s).Counters }

// Settings are the replicated limits and time-outs, with defaults filled in.
//
//go:noinline
func (s *State) Settings() *fsmpb.Settings { return dataOf(s).Settings }

// Feed is the recent part of the feed.
//
//go:noinline
func (s *State) Feed() *Feed { return (*Feed)(&dataOf(s).Feed) }

// WriteSnapshot writes the state as a Raft snapshot. Equal states give equal bytes. It may run
// while the machine applies entries.
func (s *State) WriteSnapshot(w io.Writer) error {
	_, err := dataOf(s).WriteSnapshot(w)
	return err
}

// NextDeadline returns the earliest deadline.
func NextDeadline(s *State) (next *fsmpb.Deadline, ok bool) { return state.NextDeadline(dataOf(s)) }

// Due lists as many of the deadlines that have passed at a log time as one entry should expire:
// first those of routes and requests, then the others, each by time.
func Due(s *State, timeMS int64) (list []*fsmpb.Deadline) { return state.Due(dataOf(s), timeMS) }
