package driver

import (
	"context"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

var _ State = EmptyState{}

// EmptyState is the [State] of a switch without devices or calls, in its first epoch at the newest feature
// level. It serves a link that is opened outside a cluster. A test embeds it and overrides what it needs.
type EmptyState struct{}

func (EmptyState) Level() uint32                      { return fsm.MaxLevel }
func (EmptyState) Epoch() (claim uint64, others bool) { return 1, false }

func (EmptyState) Kind(string) fsmpb.DeviceKind   { return fsmpb.DeviceKind_STATION }
func (EmptyState) Wanted(string) bool             { return false }
func (EmptyState) Aliases(string) []string        { return nil }
func (EmptyState) DN(string) string               { return "" }
func (EmptyState) ResponsiveDevice() string       { return "" }
func (EmptyState) GuestAgents() map[string]string { return nil }

func (EmptyState) Resynced(uint64) bool            { return false }
func (EmptyState) LastEvent(string) EventPosition  { return EventPosition{} }
func (EmptyState) Applied(string) (some, all bool) { return false, false }
func (EmptyState) Calls(string) []Call             { return nil }
func (EmptyState) CallByID(string) (Call, bool)    { return Call{}, false }
func (EmptyState) Offered(string) bool             { return false }
func (EmptyState) StoredValue(string) string       { return "" }
func (EmptyState) StoredValues() map[string]string { return map[string]string{} }
func (EmptyState) Attachment(uint64) uint64        { return 0 }

func (EmptyState) OnTrial() bool                  { return false }
func (EmptyState) MonitorBarred(string) bool      { return false }
func (EmptyState) HasJournal() bool               { return false }
func (EmptyState) PublicNumbers() []string        { return nil }
func (EmptyState) ServerSharedWith() string       { return "" }
func (EmptyState) Cluster() (*fsm.State, string)  { return nil, "" }
func (EmptyState) IsSeparateServer() bool         { return false }
func (EmptyState) OtherServers() map[string]Store { return nil }
func (EmptyState) ReachableServers() []string     { return nil }

func (EmptyState) Node() string                          { return "" }
func (EmptyState) UnresponsiveNodes() []string           { return nil }
func (EmptyState) Responds(context.Context, string) bool { return true }
func (EmptyState) SubscriptionHost() SubscriptionHost    { return nil }
