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
	Heard             = fsmpb.Heard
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

func (s *State) data() *state.Data { return (*state.View)(s).Data() }

// Index is the Raft index of the last applied entry.
func (s *State) Index() uint64 { return s.data().Index }

// Term is the Raft term of the last applied entry.
func (s *State) Term() uint64 { return s.data().Term }

// TimeMS is the log time of the last applied entry, in ms since the Unix epoch.
func (s *State) TimeMS() int64 { return s.data().TimeMS }

// ClusterID is empty until the cluster is bootstrapped.
func (s *State) ClusterID() string { return s.data().ClusterID }

// Seeding reports whether the leader has yet to commit the rest of a new cluster's configuration.
func (s *State) Seeding() bool { return s.data().Seeding }

// Generation counts the cluster's recoveries from a single node.
func (s *State) Generation() uint64 { return s.data().Generation }

// CallByLinkage returns the switch's only live call that has, or once had, a linkage ID.
func (s *State) CallByLinkage(sw, linkage string) (*Call, bool) {
	if ids := s.data().CallsWithTrait(state.LinkageTrait(sw, linkage)); len(ids) == 1 {
		return s.Call(ids[0])
	}
	return nil, false
}

// Level is the committed feature level.
func (s *State) Level() uint32 { return s.data().Level }

// Formed is the feature level at which the cluster was formed, or 0 if that was below
// LevelOperators. Access that is closed by default in new clusters stays open in those.
func (s *State) Formed() uint32 { return s.data().Formed }

// Hash returns the newest state hash and the index of the entry after which it was taken.
func (s *State) Hash() (hash, index uint64) { return s.data().Hash, s.data().HashIndex }

// Counters are the totals since the cluster was formed.
func (s *State) Counters() *fsmpb.Counters { return s.data().Counters }

// Settings are the replicated limits and time-outs, with defaults filled in.
func (s *State) Settings() *fsmpb.Settings { return s.data().Settings }

// Feed is the recent part of the feed.
func (s *State) Feed() *Feed { return (*Feed)(&s.data().Feed) }

// WriteSnapshot writes the state as a Raft snapshot. Equal states give equal bytes. It may run
// while the machine applies entries.
func (s *State) WriteSnapshot(w io.Writer) error {
	_, err := s.data().WriteSnapshot(w)
	return err
}

// NextDeadline returns the earliest deadline.
func NextDeadline(s *State) (next *fsmpb.Deadline, ok bool) { return state.NextDeadline(s.data()) }

// NextDeadline is NextDeadline(s).
func (s *State) NextDeadline() (*fsmpb.Deadline, bool) { return NextDeadline(s) }

// Due lists as many of the deadlines that have passed at a log time as one entry should expire:
// first those of routes and requests, then the others, each by time.
func Due(s *State, timeMS int64) (list []*fsmpb.Deadline) { return state.Due(s.data(), timeMS) }
