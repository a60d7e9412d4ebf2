package xsitest

import (
	"cmp"
	"maps"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// State is a replicated state that a test fills in. Devices that begin with 7 are queues, those with 6 route points,
// and those with + external.
type State struct {
	driver.EmptyState
	// FeatureLevel is the result of Level. Zero means the newest.
	FeatureLevel uint32
	// Places has each device's last event, and Calls its calls.
	Places      map[string]driver.EventPosition
	DeviceCalls map[string][]driver.Call
	// AnyCall is the call of every tracking ID.
	AnyCall driver.Call
	// Begun has the events of which a fact is applied, and Whole those of which all are.
	Begun, Whole map[string]bool
	Store        map[string]string
}

// NewState returns an empty State at the newest feature level.
func NewState() *State {
	return &State{
		FeatureLevel: fsm.MaxLevel, Places: make(map[string]driver.EventPosition), DeviceCalls: make(map[string][]driver.Call),
		Begun: make(map[string]bool), Whole: make(map[string]bool), Store: make(map[string]string),
	}
}

// Apply stores the notes, event IDs and sequence numbers of facts.
func (s *State) Apply(facts []*fsmpb.Fact) {
	for _, f := range facts {
		for _, n := range f.Notes {
			s.Store[n.Key] = string(n.Value)
		}
		s.Begun[f.Event], s.Whole[f.Event] = f.Event != "", f.Last
		if f.Subscription != "" {
			s.Places[f.Target] = driver.EventPosition{Subscription: f.Subscription, Sequence: f.Sequence}
		}
	}
	maps.DeleteFunc(s.Store, func(_, value string) bool { return value == "" })
}

// The other methods implement driver.State.

func (*State) Kind(device string) fsmpb.DeviceKind {
	return map[byte]fsmpb.DeviceKind{'7': fsmpb.DeviceKind_ACD, '6': fsmpb.DeviceKind_ROUTE_POINT}[device[0]]
}

func (*State) Wanted(device string) bool                      { return device[0] != '+' }
func (s *State) Level() uint32                                { return cmp.Or(s.FeatureLevel, fsm.MaxLevel) }
func (s *State) LastEvent(device string) driver.EventPosition { return s.Places[device] }
func (s *State) Calls(device string) []driver.Call            { return s.DeviceCalls[device] }
func (s *State) CallByID(string) (driver.Call, bool) {
	return s.AnyCall, len(s.AnyCall.Connections) > 0
}
func (s *State) Applied(event string) (some, all bool) { return s.Begun[event], s.Whole[event] }
func (s *State) StoredValue(key string) string         { return s.Store[key] }
func (s *State) StoredValues() map[string]string       { return maps.Clone(s.Store) }
