package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/journal"
	"github.com/holdline/holdline/fsm/internal/state"
)

// MaxLevel is the highest feature level that this build understands.
const MaxLevel = state.MaxLevel

// OldestLevel is the lowest feature level at which this build serves: that of the last release. Below it a
// node only replays its Raft log, votes, serves the operator API and raises the level. Code that serves
// links or clients therefore need not compare the level with any up to this one.
const OldestLevel = 18

// The feature levels that callers need to know. A behaviour is off until the cluster reaches its level. Those
// up to OldestLevel only stamp Raft log entries, or are compared with the level at which a cluster was formed.
const (
	LevelMembers   = state.LevelMembers   // draining nodes
	LevelOperators = state.LevelOperators // tokens, named clients, plans, alarms and the audit log

	LevelRecentEvents = state.LevelRecentEvents // a client without probes receives a report if its node was lost soon after an event
	LevelQueueWrapUp  = state.LevelQueueWrapUp  // a queue can have a wrap-up time

	LevelLongTexts    = state.LevelLongTexts    // every node reads XML texts of over 16 KiB
	LevelStoppedLinks = state.LevelStoppedLinks // an active link that omits events is left within seconds, or its loss is reported

	LevelEdges    = state.LevelEdges    // a node can be an edge
	LevelWallTime = state.LevelWallTime // entries carry wall time, and facts their time of receipt
)

// Needs is the feature level that a node must support to understand a command.
func Needs(c *fsmpb.Command) uint32 {
	switch k := c.Kind.(type) {
	case *fsmpb.Command_Restore:
		return state.LevelRestore
	case *fsmpb.Command_ArchiveProgress:
		return state.LevelArchives
	case *fsmpb.Command_PutClient:
		if k.PutClient.GetClient().GetOptional() {
			return state.LevelOptionalClients
		}
		if slices.Contains(k.PutClient.GetClient().GetMay(), journal.ArchiveRight) {
			return state.LevelArchives
		}
		if slices.Contains(k.PutClient.GetClient().GetMay(), "delegate") {
			return state.LevelDelegation
		}
		if len(k.PutClient.GetClient().GetSwitches()) > 0 {
			return state.LevelClientSwitches
		}
		if len(k.PutClient.GetClient().GetGroups()) > 0 {
			return state.LevelClientGroups
		}
		if client := k.PutClient.GetClient(); len(client.GetTokens())+len(client.GetDestinations()) > 0 {
			return state.LevelApplicationRights
		}
		return state.LevelOperators
	case *fsmpb.Command_RenewToken:
		return state.LevelTokenRenewal
	case *fsmpb.Command_PutDevices:
		if slices.ContainsFunc(k.PutDevices.GetDevices(), func(d *fsmpb.DeviceSetup) bool { return d.GetWrapUpMs() != 0 }) {
			return state.LevelQueueWrapUp
		}
		if slices.ContainsFunc(k.PutDevices.GetDevices(), func(d *fsmpb.DeviceSetup) bool { return d.GetDisplayName() != "" }) {
			return state.LevelDisplayNames
		}
	case *fsmpb.Command_DeleteClient:
		return state.LevelOperators
	case *fsmpb.Command_WebhookProgress:
		if len(k.WebhookProgress.GetHeld()) > 0 {
			return state.LevelHeldLanes
		}
		return state.LevelJournal
	case *fsmpb.Command_Subscribe:
		if slices.ContainsFunc(k.Subscribe.GetItems(), func(x *fsmpb.Subscription) bool { return x.GetFilter() != nil }) {
			return state.LevelOwnBacklogs
		}
		if slices.ContainsFunc(k.Subscribe.GetItems(), func(x *fsmpb.Subscription) bool { return x.GetUrl() != "" }) {
			return state.LevelListenerURLs
		}
		return state.LevelJournal
	case *fsmpb.Command_KeyedRequest:
		if r := k.KeyedRequest.GetRequest(); r.GetSecret() || r.GetAudited() {
			return state.LevelKeyedSecrets
		}
		return state.LevelKeyedRequests
	case *fsmpb.Command_Erase:
		return state.LevelRetention
	case *fsmpb.Command_PutSettings:
		if k.PutSettings.GetSettings().GetCallRecords() != 0 {
			return state.LevelRecordLimit
		}
		if k.PutSettings.GetSettings().GetCallRetentionMs() != 0 {
			return state.LevelRetention
		}
	case *fsmpb.Command_Expire:
		if k.Expire.GetStalled() {
			return state.LevelStalledLog
		}
	case *fsmpb.Command_AdvanceClock:
		return state.LevelClock
	case *fsmpb.Command_Bootstrap:
		return max(k.Bootstrap.Level, state.BaseLevel)
	case *fsmpb.Command_ChangeTrial:
		return state.LevelTrials
	case *fsmpb.Command_PutSwitch:
		if state.ConfiguredTrial(k.PutSwitch.GetSwitch()) != nil {
			return state.LevelTrials
		}
		if state.SeparateServers(k.PutSwitch.GetSwitch()) {
			return state.LevelServers
		}
		if k.PutSwitch.GetSwitch().GetProtocol() == "freeswitch" {
			return state.LevelFreeSWITCH
		}
		if sw := k.PutSwitch.GetSwitch(); sw.GetIsland() != "" && !state.SpeaksCSTA(sw) {
			return state.LevelIslandRecords
		}
	case *fsmpb.Command_IslandPart:
		if len(k.IslandPart.GetNotes())+len(k.IslandPart.GetRecords()) > 0 {
			return state.LevelIslandRecords
		}
		return state.LevelSites
	case *fsmpb.Command_SignOns:
		if slices.ContainsFunc(k.SignOns.GetItems(), (*fsmpb.SignOns_Item).GetExtends) {
			return state.LevelExtendedSignOns
		}
		return state.LevelSites
	case *fsmpb.Command_LinkedSites:
		return state.LevelReachableSignOns
	case *fsmpb.Command_NodesReached, *fsmpb.Command_AgentReport,
		*fsmpb.Command_BeginIsland, *fsmpb.Command_EndIsland:
		return state.LevelSites
	}
	f := c.GetFact()
	switch {
	case f.GetSilentMs() != 0:
		return state.LevelSilenceIsNoLag
	case f.GetDialog().GetChannel() != 0, len(f.GetCall().GetCourse().GetLegs()) > 0:
		return state.LevelTrunkJoins
	case f.GetAgent().GetMember() != nil, len(f.GetDeviceSnapshot().GetMembers()) > 0, f.GetCall().GetCourse().GetAgent() != "":
		return state.LevelQueueMembers
	case f.GetFollowed() != nil, f.GetCall().GetCourse() != nil:
		return state.LevelFollowedCalls
	case f.GetReceivedMs() != 0:
		return state.LevelWallTime
	case f.GetCall().GetQueueExit() != 0:
		return state.LevelVisits
	case f.GetAgent().GetQueues() != nil, f.GetDeviceSnapshot().GetQueues() != nil:
		return state.LevelJournalAgents
	case len(f.GetNotes()) > 0:
		return state.LevelNotes
	case f.GetCall().GetVoicemail():
		return state.LevelVoicemail
	case c.GetPutNode().GetNode().GetEdge():
		return state.LevelEdges
	case c.GetPutToken().GetToken().GetSigningKey() != nil:
		return state.LevelDelegation
	case c.GetPutToken().GetToken().GetApplication():
		return state.LevelApplicationRights
	case f.GetVerbatim() != nil, c.GetClient().GetRequest().GetRelay() != nil, c.GetClient().GetRouteAnswer().GetRelay() != nil:
		return state.LevelRelay
	case f.GetInheritance() != nil:
		return state.LevelInheritance
	case len(c.GetPutToken().GetToken().GetSecrets()) > 0:
		return state.LevelTokenSecrets
	case len(c.GetChangeAlarms().GetFailovers()) > 0:
		return state.LevelFailoverHistory
	case c.GetChangeAlarms() != nil:
		return state.LevelOperators
	case f.GetEvent() != "", f.GetCall().GetRenamedFrom() != "", f.GetLost().GetDevice() != "":
		return state.LevelRedelivery
	}
	for _, s := range f.GetDeviceSnapshot().GetCalls() {
		if s.GetNoControl() || len(s.GetJoined()) > 0 {
			return state.LevelRedelivery
		}
	}
	return state.BaseLevel
}

// OmitUnsupported removes from a fact what drivers always report, and a level from OldestLevel on lacks.
func OmitUnsupported(f *fsmpb.Fact, level uint32) {
	if o := f.GetOutcome(); o != nil && level < state.LevelRefusalReasons {
		o.Reason = ""
	}
}
