package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/journal"
	"github.com/holdline/holdline/fsm/internal/state"
)

// MaxLevel is the highest feature level that this build understands.
const MaxLevel = state.MaxLevel

// The feature levels that callers need to know. A behaviour is off until the cluster reaches its level.
const (
	LevelMembers      = state.LevelMembers      // draining nodes
	LevelOperators    = state.LevelOperators    // tokens, named clients, plans, alarms and the audit log
	LevelSites        = state.LevelSites        // sign-on, partitioned sites and islands
	LevelCisco        = state.LevelCisco        // call variables, and monitors on a whole switch
	LevelGaps         = state.LevelGaps         // a gap before an epoch's first fact is reported to clients
	LevelHolders      = state.LevelHolders      // a connection that has just taken up a session is probed too
	LevelClock        = state.LevelClock        // log time catches up with the wall clock after an outage
	LevelInheritance  = state.LevelInheritance  // a hot standby keeps monitors and call IDs with one fact
	LevelConfirmed    = state.LevelConfirmed    // a returning client resumes from the position that it confirmed
	LevelContinuity   = state.LevelContinuity   // a device's events have a gap unless a new connection proves that they continued
	LevelOfferedCalls = state.LevelOfferedCalls // a routing dialogue is suspended while its call rings at an agent
	LevelTokenSecrets = state.LevelTokenSecrets // a token is bound to the cluster secret under which it was created
	LevelTokenRenewal = state.LevelTokenRenewal // a token can be renewed
	LevelDisplayNames = state.LevelDisplayNames // a device can have a display name
	LevelLoginRetries = state.LevelLoginRetries // links count the logins that the switch rejects without a reason

	LevelRecentEvents = state.LevelRecentEvents // a client without probes receives a report if its node was lost soon after an event

	LevelStoppedLinks   = state.LevelStoppedLinks   // an active link that omits events is left within seconds, or its loss is reported
	LevelEventlessLinks = state.LevelEventlessLinks // a link is marked if it sends no events while another does
	LevelNotes          = state.LevelNotes          // a link driver can replicate notes
	LevelUserViews      = state.LevelUserViews      // the BroadWorks driver replicates each user's calls and event order
	LevelRevisions      = state.LevelRevisions      // the Asterisk driver notes when the switch's lists have corrected its channels

	LevelFollowedCalls = state.LevelFollowedCalls // a softswitch's driver begins and ends its calls
	LevelFreeSWITCH    = state.LevelFreeSWITCH    // a switch can have the protocol freeswitch
	LevelOneReplayRule = state.LevelOneReplayRule // a CSTA client resumes from its confirmed position even if its node was lost

	LevelJournal           = state.LevelJournal           // journals, webhook queues and keyed requests
	LevelHeldLanes         = state.LevelHeldLanes         // a webhook's failed calls wait outside its window
	LevelApplicationRights = state.LevelApplicationRights // clients have tokens and destinations
	LevelExtendedSignOns   = state.LevelExtendedSignOns   // an IVR's channel can have heartbeats
	LevelClientGroups      = state.LevelClientGroups      // clients have groups
	LevelFailoverHistory   = state.LevelFailoverHistory   // the alarm history records failovers
	LevelDelegation        = state.LevelDelegation        // clients can create short-lived tokens
	LevelListenerURLs      = state.LevelListenerURLs      // subscriptions have the URLs of application listeners
	LevelCallIDRanges      = state.LevelCallIDRanges      // applications' call IDs start from the time of forming or of a recovery
	LevelEdges             = state.LevelEdges             // a node can be an edge
	LevelSizedLimits       = state.LevelSizedLimits       // the feed and monitor limits grow with the provisioned DNs
	LevelWallTime          = state.LevelWallTime          // entries carry wall time, and facts their time of receipt
	LevelVisits            = state.LevelVisits            // call records list their visits to queues
	LevelJournalAgents     = state.LevelJournalAgents     // applications' agents have queues and a time
	LevelTrunkJoins        = state.LevelTrunkJoins        // the drivers of separate servers report the legs of external parties
	LevelTrials            = state.LevelTrials            // a switch can be on trial
	LevelRetention         = state.LevelRetention         // call records can be deleted by age, and erased
	LevelReachableSignOns  = state.LevelReachableSignOns  // the leader reports the sites that have working links
	LevelOwnSubscriptions  = state.LevelOwnSubscriptions  // each node can have its own BroadWorks subscriptions, as a hot standby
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

// OmitUnsupported removes from a fact what drivers report at every feature level, and a level lacks.
func OmitUnsupported(f *fsmpb.Fact, level uint32) {
	if level < state.LevelSilenceIsNoLag {
		f.SilentMs = 0
	}
	if e := f.GetCall(); e != nil && level < state.LevelVisits {
		e.QueueExit = fsmpb.QueueExit_EXIT_UNSPECIFIED
	}
	if level >= state.LevelJournalAgents {
		return
	}
	if s := f.GetDeviceSnapshot(); s != nil {
		s.Queues = nil
	}
	if e := f.GetAgent(); e.GetQueues() != nil {
		if e.Queues = nil; e.Type == fsmpb.EventType_EVENT_UNKNOWN {
			f.Body = nil
		}
	}
}
