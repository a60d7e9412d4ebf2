package switchsim

import (
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xsiface"
)

// Released names of types that are now in the subpackages.
type (
	AgentState           = model.AgentState
	AgentTruth           = model.Agent
	AssociationTruth     = cstaface.Association
	CallTruth            = model.CallTruth
	Clock                = host.Clock
	ConnectionTruth      = model.Party
	Counters             = model.Counters
	Cut                  = host.Cut
	DeviceTruth          = model.Device
	EndedCall            = model.EndedCall
	Exchanged            = cstaface.Exchanged
	ForwardTruth         = model.Forward
	GroupTruth           = model.Group
	MergeID              = model.MergeID
	Moved                = model.Moved
	Notice               = host.Notice
	Rename               = host.Rename
	Request              = host.Request
	State                = model.State
	Transition           = model.Transition
	Violation            = host.Violation
	XsiCallTruth         = xsiface.CallTruth
	XsiChannelTruth      = xsiface.ChannelTruth
	XsiCounters          = xsiface.Counters
	XsiEntryTruth        = xsiface.EntryTruth
	XsiOptions           = xsiface.Options
	XsiSessionTruth      = xsiface.SessionTruth
	XsiSetTruth          = xsiface.SetTruth
	XsiSubscriptionTruth = xsiface.SubscriptionTruth
	XsiTruth             = xsiface.Truth
	XsiUserTruth         = xsiface.UserTruth
)

// Released names of constants that are now in the subpackages.
const (
	AgentBusy                    = model.AgentBusy
	AgentNotReady                = model.AgentNotReady
	AgentNull         AgentState = "agentNull"
	AgentReady                   = model.AgentReady
	AgentWrapUp                  = model.AgentWrapUp
	Alerting                     = model.Alerting
	Connected                    = model.Connected
	Fail                         = model.Fail
	Hold                         = model.Hold
	Initiated                    = model.Initiated
	Null                         = model.Null
	Queued                       = model.Queued
	CutAnywhere                  = host.CutAnywhere
	CutWhole                     = host.CutWhole
	MergeAlternate               = model.MergeAlternate
	MergePrimary                 = model.MergePrimary
	MergeSecondary               = model.MergeSecondary
	NoticeNone                   = host.NoticeNone
	NoticeResync                 = host.NoticeResync
	NoticeUnsolicited            = host.NoticeUnsolicited
	RenameDistinct               = host.RenameDistinct
	RenameOff                    = host.RenameOff
	RenameSwapped                = host.RenameSwapped
)

// Associations is s.CSTA.Associations.
func (s *Switch) Associations() []AssociationTruth { return s.CSTA.Associations() }

// Exchanged is s.CSTA.Exchanged.
func (s *Switch) Exchanged() map[string]Exchanged { return s.CSTA.Exchanged() }
