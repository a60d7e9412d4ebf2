package fsm

import (
	"bytes"
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Node finds a node.
func (s *State) Node(id string) (*Node, bool) { return dataOf(s).Nodes.Get(id) }

// Nodes yields the nodes by ID.
func (s *State) Nodes() iter.Seq[*Node] { return dataOf(s).Nodes.Values() }

// IsEdge reports whether a node is an edge.
func (s *State) IsEdge(id string) bool { return dataOf(s).Nodes.At(id).GetEdge() }

// CoreNodes yields the voters and spares by ID: the nodes that can hold links.
//
//go:noinline
func (s *State) CoreNodes() iter.Seq[*Node] {
	return func(yield func(*Node) bool) {
		for n := range s.Nodes() {
			if !n.Edge && !yield(n) {
				return
			}
		}
	}
}

// Client finds a configured client.
func (s *State) Client(name string) (*Client, bool) { return dataOf(s).Clients.Get(name) }

// Clients yields the configured clients by name.
func (s *State) Clients() iter.Seq[*Client] { return dataOf(s).Clients.Values() }

// ClientsChanged is the index of the entry that last changed a configured client, or 0.
//
//go:noinline
func (s *State) ClientsChanged() uint64 { return dataOf(s).ClientsChanged }

// Identity returns what identifies a client uniquely: the first that it has of applications,
// certificates and addresses. The others only restrict it.
func Identity(c *Client) (what string, of []string) { return admin.Identity(c) }

// CheckDevices returns the refusal that a command would get, or nil.
func CheckDevices(s *State, c *fsmpb.PutDevices) *Refusal {
	_, r := admin.CheckDevices(dataOf(s), c)
	return (*Refusal)(r.Err)
}

// SetupOf returns the configured part of a device.
func SetupOf(d *Device) *fsmpb.DeviceSetup { return admin.SetupOf(d) }

// DefaultSettings returns the settings of a new cluster.
func DefaultSettings() *fsmpb.Settings { return state.DefaultSettings() }

// SizedLimit is a limit that grows with the provisioned DNs, unless the operator has set it.
type SizedLimit = state.SizedLimit

// SizedLimits returns the rules for feed_records, feed_bytes and monitors_per_session.
func SizedLimits() (feedRecords, feedBytes, monitors SizedLimit) {
	return state.FeedRecordsLimit(), state.FeedBytesLimit(), state.MonitorsLimit()
}

// MaxMonitors is the number of monitors that one session may have.
func (s *State) MaxMonitors() uint32 { return dataOf(s).MaxMonitors() }

// CheckSettings names a setting that is out of range, with its range. Zero selects the default.
func CheckSettings(s *fsmpb.Settings) error {
	_, err := state.WithDefaults(s)
	return err
}

// Plan returns the configuration plan that is being drafted or carried out.
func (s *State) Plan() (*Plan, bool) { return dataOf(s).Plan() }

// Steps yields the plan's remaining steps in order.
func (s *State) Steps() iter.Seq[*Step] { return dataOf(s).Steps.Values() }

// TryPlan applies steps to a copy of the state, and returns the first refusal or nil. It must not
// run twice at once on one State.
func TryPlan(s *State, steps []*Step) *Refusal {
	return (*Refusal)(machine.NewLayers(state.Trial(dataOf(s))).Provisioning.TryPlan(steps))
}

// Token finds an operator's token by its name.
func (s *State) Token(name string) (*Token, bool) { return dataOf(s).Tokens.Get(name) }

// Tokens yields the tokens by name, including revoked and expired ones.
func (s *State) Tokens() iter.Seq[*Token] { return dataOf(s).Tokens.Values() }

// TokenOf finds a token by the hash of its secret. Its timing reveals nothing useful, because a
// caller cannot choose a hash's first bytes.
func (s *State) TokenOf(hash []byte) (*Token, bool) {
	for t := range s.Tokens() {
		if bytes.Equal(t.Hash, hash) {
			return t, true
		}
	}
	return nil, false
}

// Counts reports whether a token is neither revoked nor expired.
func Counts(t *Token, nowMS int64) bool { return admin.Counts(t, nowMS) }

// Action finds an entry of the audit log.
func (s *State) Action(id uint64) (*Action, bool) { return dataOf(s).Actions.Get(id) }

// ActionsAfter yields the audit log after the entry with an ID.
func (s *State) ActionsAfter(id uint64) iter.Seq[*Action] {
	return state.Values(dataOf(s).Actions.From(id + 1))
}

// StuckCallsCleared is the alarm for calls that were cleared because the switch no longer had them.
const StuckCallsCleared = admin.StuckCallsCleared

// The values of Alarm.Told: which notifications have been sent.
const (
	RaiseTold = admin.RaiseTold
	ClearTold = admin.ClearTold // implies RaiseTold
)

// Alarms yields the active and recently cleared alarms, oldest first.
//
//go:noinline
func (s *State) Alarms() iter.Seq[*Alarm] {
	return func(yield func(*Alarm) bool) {
		for a := range dataOf(s).Alarms.Values() {
			if a.Failover == nil && !yield(a) {
				return
			}
		}
	}
}

// Failovers yields the recorded changes of leader, by term.
//
//go:noinline
func (s *State) Failovers() iter.Seq[*fsmpb.Failover] {
	return func(yield func(*fsmpb.Failover) bool) {
		for a := range dataOf(s).Alarms.Values() {
			if a.Failover != nil && !yield(a.Failover) {
				return
			}
		}
	}
}
