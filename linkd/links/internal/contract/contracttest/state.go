package contracttest

import (
	"context"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/contract"
)

var _ contract.State = State{}

// State is an empty switch with one server, at the newest feature level, in its first epoch. A test embeds
// it, and overrides the methods that it needs.
type State struct{}

func (State) Level() uint32                    { return fsm.MaxLevel }
func (State) Routes() bool                     { return true }
func (State) KeepsNotes() bool                 { return true }
func (State) KeepsOffers() bool                { return true }
func (State) Led() (claim uint64, others bool) { return 1, false }

func (State) Kind(string) fsmpb.DeviceKind { return fsmpb.DeviceKind_STATION }
func (State) Wanted(string) bool           { return false }
func (State) Aliases(string) []string      { return nil }
func (State) DN(string) string             { return "" }
func (State) Known() string                { return "" }
func (State) Guests() map[string]string    { return nil }

func (State) Compared(uint64) bool            { return false }
func (State) Last(string) driver.Place        { return driver.Place{} }
func (State) Heard(string) (some, all bool)   { return false, false }
func (State) Parts(string) []driver.Part      { return nil }
func (State) Call(string) (driver.Part, bool) { return driver.Part{}, false }
func (State) Offered(string) bool             { return false }
func (State) Note(string) string              { return "" }
func (State) Notes() map[string]string        { return map[string]string{} }
func (State) Attachment(uint64) uint64        { return 0 }

func (State) OnTrial() bool                            { return false }
func (State) Barred(string) bool                       { return false }
func (State) HasJournal() bool                         { return false }
func (State) PublicNumbers() []string                  { return nil }
func (State) ServerSharedWith() string                 { return "" }
func (State) Cluster() (*fsm.State, string)            { return nil, "" }
func (State) IsSeparateServer() bool                   { return false }
func (State) OtherServers() map[string]driver.Notebook { return nil }
func (State) ReachableServers() []string               { return nil }

func (State) Node() string                          { return "" }
func (State) UnheardNodes() []string                { return nil }
func (State) Responds(context.Context, string) bool { return true }
func (State) Host() contract.Host                   { return nil }
