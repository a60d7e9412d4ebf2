package xsitest

import (
	"maps"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/contract/contracttest"
)

// State is a replicated state that a test fills in. Devices that begin with 7 are queues, those with 6 route points,
// and those with + external.
type State struct {
	contracttest.State
	// FeatureLevel is the result of Level.
	FeatureLevel uint32
	// Places has each device's last event, and Calls its calls.
	Places map[string]driver.Place
	Calls  map[string][]driver.Part
	// AnyCall is the call of every tracking ID.
	AnyCall driver.Part
	// Begun has the events of which a fact is applied, and Whole those of which all are.
	Begun, Whole map[string]bool
	Notebook     map[string]string
}

// NewState returns an empty State at the newest feature level.
func NewState() *State {
	return &State{
		FeatureLevel: fsm.MaxLevel, Places: make(map[string]driver.Place), Calls: make(map[string][]driver.Part),
		Begun: make(map[string]bool), Whole: make(map[string]bool), Notebook: make(map[string]string),
	}
}

// Apply stores the notes, event IDs and sequence numbers of facts.
func (s *State) Apply(facts []*fsmpb.Fact) {
	for _, f := range facts {
		for _, n := range f.Notes {
			s.Notebook[n.Key] = string(n.Value)
		}
		s.Begun[f.Event], s.Whole[f.Event] = f.Event != "", f.Last
		if f.Subscription != "" {
			s.Places[f.Target] = driver.Place{Subscription: f.Subscription, Sequence: f.Sequence}
		}
	}
	maps.DeleteFunc(s.Notebook, func(_, value string) bool { return value == "" })
}

// The other methods implement contract.State.

func (*State) Kind(device string) fsmpb.DeviceKind {
	return map[byte]fsmpb.DeviceKind{'7': fsmpb.DeviceKind_ACD, '6': fsmpb.DeviceKind_ROUTE_POINT}[device[0]]
}

func (*State) Wanted(device string) bool             { return device[0] != '+' }
func (s *State) Level() uint32                       { return s.FeatureLevel }
func (s *State) Last(device string) driver.Place     { return s.Places[device] }
func (s *State) Parts(device string) []driver.Part   { return s.Calls[device] }
func (s *State) Call(string) (driver.Part, bool)     { return s.AnyCall, len(s.AnyCall.Parties) > 0 }
func (s *State) Heard(event string) (some, all bool) { return s.Begun[event], s.Whole[event] }
func (s *State) Note(key string) string              { return s.Notebook[key] }
func (s *State) Notes() map[string]string            { return maps.Clone(s.Notebook) }
