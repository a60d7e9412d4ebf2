package state

import "fmt"

// MaxLevel is the highest feature level that this build understands.
const MaxLevel = 19

const (
	// LevelOutageEpochs: after an outage of the whole cluster, journals start an epoch and call IDs jump.
	LevelOutageEpochs = 19

	// LevelRecentEvents: a client without probes receives a report if its node was lost soon after an event.
	LevelRecentEvents = 19

	// LevelExpiredNamesakes: a client that may have taken a namesake's session after its own expired receives a report.
	LevelExpiredNamesakes = 19

	// LevelLateResolution: a request that names only a device is rejected if its call has arrived since.
	LevelLateResolution = 19

	// LevelArrivals: after a gap, a consultation's first Delivered shows that a call is new. So does one at a device
	// that rang already, if the call has another callee or ID.
	LevelArrivals = 19

	// LevelStaleCallees: a hang-up that leaves only parties with a gap voids the call's ID although no stream has them.
	LevelStaleCallees = 19
)

// Each constant is the feature level from which one behaviour applies. Below it the old behaviour
// stays, so that nodes of two releases agree and old logs replay. Levels up to 18 are closed.
const (
	LevelRedelivery         = 2 // facts carry event IDs, renamed call IDs and per-device gaps
	LevelLinkageHistory     = 2 // a call is found by every linkage ID that it ever had
	LevelPartialMergers     = 2 // a merger is completed from a later copy or from a snapshot
	LevelResyncOtherParties = 2 // a stuck connection causes a resync of the call's other parties

	LevelVoiceEvents = 3 // recording and treatment events are applied

	LevelQueuePosition         = 4 // Queued with the cause remainsInQueue is a new event
	LevelImmediateForwarding   = 4 // Diverted is reported for a device that never alerted
	LevelCallerOriginated      = 4 // a monitored caller gets Originated although the callee's copy came first
	LevelEventServices         = 4 // records carry callCharacteristics and servicesPermitted
	LevelCallerAsSubject       = 4 // Delivered and Established may name the caller's connection
	LevelExternalParties       = 4 // an external party is matched with its connection's name
	LevelHoldIdentifiesCall    = 4 // Held and Retrieved can identify a call after a failover
	LevelTransferrerAsCaller   = 4 // a switch may name the transferring party as the caller
	LevelFailedCallExpiry      = 4 // an unanswered call with only failed connections expires
	LevelFeatureSnapshots      = 4 // a snapshot may hold only agents and features
	LevelFirstSnapshot         = 4 // calls in a device's first snapshot are not logged as unsynced
	LevelSharedIdentity        = 4 // clients of one name get a session each, opened and attached in one command
	LevelBatchedMonitorEnd     = 4 // a session's monitors end in batches
	LevelMonitorAwaitsSnapshot = 4 // MonitorStart is answered after the device's first snapshot
	LevelRejectOnLinkDown      = 4 // pending monitors and registrations are rejected when the link fails
	LevelDeviceMonitorLimit    = 4 // the monitors on one device are limited
	LevelNodeRestart           = 4 // a node's restart detaches its sessions
	LevelEarlyEffect           = 4 // a visible effect settles a request before its deadline
	LevelReportedFeatures      = 4 // only a feature that the switch reported counts as an effect
	LevelOneRequestPerCall     = 4 // a new call is the effect of at most one request
	LevelCloseProvesNothing    = 4 // a closed link does not prove that a request was not done
	LevelRequestAge            = 4 // a request's deadline counts from its arrival
	LevelDeviceOnlyConnection  = 4 // a connection ID may name only a device
	LevelIntentHandOver        = 4 // an unwritten intent moves to the next leader
	LevelWholeEvents           = 4 // the state records that all facts of an event were applied
	LevelClaimEndsRoutes       = 4 // a claim ends the routing dialogues of earlier epochs
	LevelResyncRetriesMonitor  = 4 // a resync retries a refused monitor
	LevelUnansweredMonitor     = 4 // clients do not wait for a MonitorStart that the switch ignores
	LevelStandbyCallIDs        = 4 // call IDs that a hot standby learnt stay valid

	LevelMembers   = 5 // nodes can be drained; a tombstone keeps its caller; Originated has the dialled number
	LevelOperators = 6 // tokens, named clients, plans, alarms and the audit log
	LevelSites     = 7 // sign-on, partitioned sites and islands
	LevelCisco     = 8 // call variables, monitors on a whole switch, and seats

	LevelLinkageKeepsCall      = 9 // a repeated start with the call's linkage ID starts no other call
	LevelHoldAlternates        = 9 // a reconstructed Held or Retrieved does not absorb the next real one
	LevelConferenceKeepsCalled = 9 // a conference keeps the called party
	LevelMergeNamedVariables   = 9 // setting named variables keeps the others
	LevelRequestVariables      = 9 // a call gets the variables of the request that made it
	LevelClientMonitorLimit    = 9 // a client's monitors are limited over all its sessions

	LevelCallIDReuse        = 10 // a switch may reuse a call ID at once
	LevelRejoin             = 10 // a device may rejoin a call that it has just left
	LevelLateCopies         = 10 // copies are recognised after a merger or a failover
	LevelStartInProgress    = 10 // Diverted or Established may be a call's first event
	LevelExpectedCall       = 10 // a call that a response announced keeps its calling and called parties
	LevelAnonymousSubject   = 10 // Delivered and Established may name an anonymous caller's connection
	LevelAnswerAfterNetwork = 10 // Established after NetworkReached is a new event
	LevelMergerByLinkage    = 10 // a merger names a call by its linkage ID across a failover

	LevelMonitorAll  = 11 // the switch setting monitor_all
	LevelDrainTime   = 11 // a drained node has the time at which it was drained
	LevelCuts        = 11 // a node counts its partitions
	LevelNodeLoss    = 11 // losing a site's nodes ends neither its clients' sign-ons nor routes to its switch
	LevelGaps        = 11 // a gap before an epoch's first fact is reported to clients
	LevelOvertaken   = 11 // a Delivered that overtook its transfer on another monitor is reported once
	LevelLagging     = 11 // a lagging subscription does not take its connection back to a call's start
	LevelMoves       = 11 // a transfer or conference lists the connections that move into its result
	LevelHolders     = 11 // a connection that has just taken up a session is probed too
	LevelClock       = 11 // log time catches up with the wall clock after an outage
	LevelInheritance = 11 // a hot standby keeps monitors and call IDs with one fact
	LevelRelay       = 11 // the switch setting relay; the model's events hide a restricted calling party
	LevelControl     = 11 // durable routing, attached data, treatments and recording without CSTA; reason codes

	// LevelConfirmed: a returning client resumes from the position that it confirmed. It receives
	// messagesLost without one, and after its monitors have expired.
	LevelConfirmed = 12

	// LevelWithheldParties: calls and records list the identified parties that withhold their numbers,
	// and a monitored caller's records wait for the called party's copy.
	LevelWithheldParties = 12

	// LevelContinuity: the active link logs standbys' probes, and a device's events have a gap unless
	// a new connection proves that they continued.
	LevelContinuity = 12

	// LevelOwnEffect: a request without a response succeeds only by a change that followed it, and
	// that no equal request has caused.
	LevelOwnEffect = 12

	// LevelDroppedParties: a monitored party that a merger's list drops receives ConnectionCleared.
	LevelDroppedParties = 12

	// LevelIslandFeatures: the cluster imports an island's agents and features with its calls.
	LevelIslandFeatures = 12

	// LevelAwaitedMonitors: the end of a resync leaves calls whose devices are not monitored again yet.
	LevelAwaitedMonitors = 12

	// LevelTokenSecrets: a token is bound to the cluster secret under which it was created.
	LevelTokenSecrets = 12

	// LevelNotes: facts carry notes, in which a link driver replicates what the switch cannot list.
	LevelNotes = 12

	// LevelFollowedCalls: a softswitch's driver begins and ends its calls, also those without a DN.
	LevelFollowedCalls = 13

	// LevelReturningData: a call that returns from unmonitored parties has its attached data again.
	LevelReturningData = 12

	// LevelOfferedCalls: a durable routing dialogue is suspended while its call is being deflected or
	// rings at an agent.
	LevelOfferedCalls = 12

	// LevelRecordings: calls keep their recordings, and a snapshot reconstructs their missed events.
	LevelRecordings = 12

	// LevelClientCallIDs: the switch setting call_ids.
	LevelClientCallIDs = 12

	// LevelSpellings: a device's own monitor and snapshots show how the switch spells it.
	LevelSpellings = 12

	// LevelHiddenCall: a transfer that names one old call can bring parties from another.
	LevelHiddenCall = 12

	// LevelLoginRetries: links count the logins that the switch rejects without a reason.
	LevelLoginRetries = 12

	// LevelAddedMonitorData: private data that only adds events can replace a monitor without any.
	LevelAddedMonitorData = 12

	// LevelSuspendedRecords: the record of a call that linger has cleared stays open until the resync.
	LevelSuspendedRecords = 13

	// LevelOneReset: a journal reports a gap once, after the resync, and keeps the state at that place.
	LevelOneReset = 13

	// LevelVisits: call records list their visits to queues, and a journal notes from when it has them all.
	LevelVisits = 13

	// LevelRecordReferences: call records have the switch's call IDs, and a consultation names the held call.
	LevelRecordReferences = 13

	// LevelInheritedDirection: the result of a transfer keeps the direction of the customer's call.
	LevelInheritedDirection = 13

	// LevelJournalAgents: applications' agents follow their devices' calls and service, and have queues and a time.
	LevelJournalAgents = 13

	// LevelRemovedAgents: the journal logs off the agents of a device that is removed.
	LevelRemovedAgents = 15

	// LevelRetention: call records can be deleted by age, and erased.
	LevelRetention = 13

	// LevelCallIDRanges: applications' call IDs start from the time of forming or of a recovery.
	LevelCallIDRanges = 13

	// LevelExtendedSignOns: a sign-on can be extended without the risk of starting it again.
	LevelExtendedSignOns = 13

	// LevelOwnCallerName: a caller without a name does not get another party's.
	LevelOwnCallerName = 13

	// LevelClientSwitches: clients have switches.
	LevelClientSwitches = 13

	// LevelIslandRecords: an island hands over its call records and its drivers' notes, and can serve Asterisk.
	LevelIslandRecords = 13

	// LevelClientGroups: clients have groups.
	LevelClientGroups = 13

	// LevelDelegation: a client can have the right delegate, and its tokens a signing key.
	LevelDelegation = 13

	// LevelListenerURLs: a node's subscriptions have the URLs of its application listeners.
	LevelListenerURLs = 13

	// LevelJournal: a switch to which a node subscribes has a journal of call records and webhook queues.
	LevelJournal = 12

	// LevelHeldLanes: a webhook's queue lists the calls and agents whose events the receiver has failed.
	LevelHeldLanes = 13

	// LevelMissedEvents: clients of Asterisk and BroadWorks receive messagesLost after a gap.
	LevelMissedEvents = 12

	// LevelVoicemail: the feed reports that a mailbox has answered a call.
	LevelVoicemail = 12

	// LevelKeyedRequests: a client without a session sends requests under idempotency keys.
	LevelKeyedRequests = 12

	// LevelApplicationRights: clients have tokens and destinations.
	LevelApplicationRights = 12

	// LevelEdges: a node can be an edge, which serves clients and never votes or holds a link.
	LevelEdges = 12

	// LevelSizedLimits: the feed and monitor limits grow with the provisioned DNs.
	LevelSizedLimits = 12

	// LevelClaimProgress: unclaimed monitors do not expire while their client keeps claiming others.
	LevelClaimProgress = 12

	// LevelLaggingAnswer: a BroadWorks user's Established is dropped if other users' events have connected it.
	LevelLaggingAnswer = 12

	// LevelLaggingMerger: a BroadWorks merger whose primary call has ended continues the secondary one.
	LevelLaggingMerger = 12

	// LevelUserOrder: a BroadWorks user's own events are judged by its own earlier events and snapshots.
	LevelUserOrder = 12

	// LevelPublicNumbers: after a gap, a snapshot's E.164 number is no name for a party with another one.
	LevelPublicNumbers = 12

	// LevelWallTime: entries carry the leader's wall time and facts their time of receipt, and users see those.
	LevelWallTime = 13

	// LevelOneReplayRule: a CSTA client resumes from its confirmed position even if its node was lost.
	LevelOneReplayRule = 13

	// LevelRequestsWait: requests wait for the claim that ends a failover, and applications receive no
	// report of a lost link that another replaces at once.
	LevelRequestsWait = 13

	// LevelCallContext: a record in which a device joins a call has the call's calling and called parties.
	LevelCallContext = 13

	// LevelCallIdentity: package identity decides which call a switch's ID means after a gap.
	LevelCallIdentity = 13

	// LevelVerifiedInheritance: after a gap, a consultation inherits only from a call that an event or a
	// snapshot has confirmed.
	LevelVerifiedInheritance = 14

	// LevelMergersInGaps: a transfer or conference between a gap and its snapshot is applied, even if one of
	// its calls began in the gap.
	LevelMergersInGaps = 14

	// LevelStaleConnections: a connection from before a gap does not keep its call's ID valid.
	LevelStaleConnections = 14

	// LevelRepeatedConferences: a conference that adds another party is no copy of the one before.
	LevelRepeatedConferences = 14

	// LevelRepeatedEvents: a new link's lagging monitor does not take a connection back to an earlier state.
	LevelRepeatedEvents = 14

	// LevelUnmonitoredQueues: a call that waits at an unmonitored queue stays live until it returns.
	LevelUnmonitoredQueues = 14

	// LevelFreeSWITCH: a switch can have the protocol freeswitch.
	LevelFreeSWITCH = 13

	// LevelPassedOnCalls: on every switch, a resync keeps a call that went on to an unmonitored device.
	LevelPassedOnCalls = 13

	// LevelIDsAcrossLinks: a softswitch's call ID names its call on every link of the switch.
	LevelIDsAcrossLinks = 13

	// LevelLastingJournals: a journal lasts as long as its switch, and a webhook's queue outlasts its subscriptions.
	LevelLastingJournals = 14

	// LevelPartialSteps: a plan's step that skips some devices still counts as a change of the configuration.
	LevelPartialSteps = 14

	// LevelQueueMembers: a softswitch's agent follows its queues' state, whichever phone it uses.
	LevelQueueMembers = 14

	// LevelReservedIDs: a new call does not take an ID from the relay that a live call still has.
	LevelReservedIDs = 14

	// LevelServers: each link of a softswitch can be a server with calls of its own.
	LevelServers = 14

	// LevelShownRecords: a softswitch's call record has no hang-up, answer, name or talk time that the
	// switch has not shown.
	LevelShownRecords = 14

	// LevelRestore: a backup's tokens and call records can be restored.
	LevelRestore = 14

	// LevelTokenRenewal: a token can be renewed, and a client's token is kept for that after its expiry.
	LevelTokenRenewal = 14

	// LevelDisplayNames: a device can have a display name.
	LevelDisplayNames = 14

	// LevelOutages: a journal lists the periods in which it may have missed calls.
	LevelOutages = 14

	// LevelRecordLimit: the number of ended calls that a journal keeps is a setting.
	LevelRecordLimit = 14

	// LevelOwnBacklogs: a queue takes over the undelivered entries that it wants when the journal drops them.
	LevelOwnBacklogs = 14

	// LevelArchives: a journal keeps the calls and agent changes that an archive has not stored.
	LevelArchives = 14

	// LevelReachableSignOns: the newest sign-on that counts owns a DN. A third-party registration counts
	// while its site has a node or a link, and a proxied one while its node is reachable.
	LevelReachableSignOns = 15

	// LevelServiceReturns: a CSTA device that returns to service gets a snapshot.
	LevelServiceReturns = 15

	// LevelTrunkJoins: the calls at both ends of a trunk between two servers have one record while they are live.
	LevelTrunkJoins = 15

	// LevelUnlistedCalls: a driver's list also ends a call that has just left its last monitored device.
	LevelUnlistedCalls = 15

	// LevelSlowMonitors: facts keep waiting for snapshots while the switch is still starting monitors.
	LevelSlowMonitors = 15

	// LevelUnseenStarts: a call's changes say whether its earlier events may be missing, and so does its record.
	LevelUnseenStarts = 15

	// LevelDepartures: only a known queue keeps a call live. One that returns from another unmonitored
	// device is a new call, which continues the old one and has its data.
	LevelDepartures = 15

	// LevelDialplanHangUps: a caller who hangs up in the dialplan has abandoned, also after ringing out.
	LevelDialplanHangUps = 15

	// LevelLongerFeed: the automatic feed_records is 16 per provisioned DN instead of 8.
	LevelLongerFeed = 15

	// LevelStatedExits: a visit of a followed call waits for its queue's exit, also after the caller has hung up.
	LevelStatedExits = 15

	// LevelAgentReach: of a switch's separate servers, those that can call an agent determine its state.
	LevelAgentReach = 15

	// LevelOptionalClients: a client can be optional.
	LevelOptionalClients = 15

	// LevelFailoverHistory: the alarm history records failovers.
	LevelFailoverHistory = 15

	// LevelLatestEndedRecord: a call that has ended twice is found under its latest record that is still kept.
	LevelLatestEndedRecord = 15

	// LevelLagAtReceipt: a monitor's lag is measured when the link receives its copy, not when that is committed.
	LevelLagAtReceipt = 15

	// LevelEarlierParties: a merged call remembers the former parties of the calls that it has absorbed.
	LevelEarlierParties = 15

	// LevelGapList: every switch lists its gaps, and a call that vanishes in one ends where it began.
	LevelGapList = 16

	// LevelClientLosses: the alarm history records the losses of single clients.
	LevelClientLosses = 16

	// LevelStuckCallGaps: a difference that stuck-call detection finds on a CSTA switch must last, and is then a gap.
	LevelStuckCallGaps = 16

	// LevelTakeoverAudits: a CSTA switch's devices stay verified after a takeover without a gap.
	LevelTakeoverAudits = 16

	// LevelExitShowsHold: a Held or Retrieved that was lost in a gap precedes another party's exit that shows it.
	LevelExitShowsHold = 16

	// LevelEventlessLinks: a link is marked if it sends no events while another does.
	LevelEventlessLinks = 16

	// LevelOverdueRoutes: no router receives a route request that is committed after its reply time.
	LevelOverdueRoutes = 16

	// LevelTrials: a switch can be on trial.
	LevelTrials = 16

	// LevelUnknownDevices: the time in which the switch does not know a device is no gap.
	LevelUnknownDevices = 17

	// LevelMonitorRoutes: a relayed route request without a registration goes to the route point's monitors.
	LevelMonitorRoutes = 17

	// LevelLocalGaps: a stuck call is only cleared, and its gap is local.
	LevelLocalGaps = 17

	// LevelAuditGaps: no failover is charged with a difference that an audit finds, and an outage ends the audit.
	LevelAuditGaps = 17

	// LevelBacklogGaps: if a link ends with the backlog of a silence, its gap starts with that silence.
	LevelBacklogGaps = 17

	// LevelUnknownRetries: a device that the switch last called unknown has no gap, however its retries go.
	LevelUnknownRetries = 18

	// LevelMonitorRestarts: the gap of a monitor that is restarted for a client's private data begins at the
	// restart, and can be local.
	LevelMonitorRestarts = 18

	// LevelLateRepair: a CSTA gap that was reported without its snapshot is reported again if a later one repairs it.
	LevelLateRepair = 18

	// LevelWrapUpWait: after a queue's call, applications see a BroadWorks agent as busy until its next state.
	LevelWrapUpWait = 18

	// LevelOvertakenConsultation: a BroadWorks call that its target reports first is a consultation if its caller holds another.
	LevelOvertakenConsultation = 18

	// LevelSilenceIsNoLag: the silence of a link does not count as the lag of the copies that it has delayed.
	LevelSilenceIsNoLag = 18

	// LevelJoinerSpelling: a single-step conference shows the spelling of the device that it adds.
	LevelJoinerSpelling = 18

	// LevelReleasedSteps: without a gap, the journals follow each fact that has waited, and not only their sum.
	LevelReleasedSteps = 18

	// LevelDoubtedQueries: the response to a relayed query changes an agent or a feature only if the difference lasts.
	LevelDoubtedQueries = 18

	// LevelStalledLog: the sessions' deadlines start again if one of them has passed while commits were stalled.
	LevelStalledLog = 18

	// LevelPartyOrder: a device's snapshot does not overtake the waiting facts that name the device as a party.
	LevelPartyOrder = 18

	// LevelListedCalls: a client's snapshot that shows another call under a known ID adds no party to the known call.
	LevelListedCalls = 18

	// LevelOverlappedGaps: the gap of a CSTA link's change reaches back to its last event, across other gaps.
	LevelOverlappedGaps = 18

	// LevelEarlyResponses: the call that a response announces takes no events of earlier calls with its ID.
	LevelEarlyResponses = 18

	// LevelUnreadSnapshots: a CSTA device is resynced again if its gap was reported without reading its last snapshot.
	LevelUnreadSnapshots = 18

	// LevelConferenceSentOn: a relayed call keeps its ID if it is transferred after a monitored party has hung up.
	LevelConferenceSentOn = 18

	// LevelSharedGaps: the snapshot that finds a device's gap also begins one at the monitors of calls that it contradicts.
	LevelSharedGaps = 18

	// LevelEndsAwaitLink: a call that has left all watched devices does not expire while its switch lingers.
	LevelEndsAwaitLink = 18

	// LevelCopyOrder: without the relay, an event does not overtake the waiting facts of any party of its call.
	LevelCopyOrder = 18

	// LevelQuerySpans: a client's snapshot can be older than only those events that followed its sending.
	LevelQuerySpans = 18

	// LevelCarriedExits: in a gap, an event that has its device in a call is not about one that its stream has left.
	LevelCarriedExits = 18

	// LevelStoppedLinks: a CSTA link that lacks a standby's events is left within seconds, and a standby reports
	// the events that the Raft log never receives.
	LevelStoppedLinks = 19

	// LevelSnapshotGaps: a CSTA snapshot that changes a device's own connection state begins a gap, whoever
	// has requested it.
	LevelSnapshotGaps = 19

	// LevelPartyGaps: a device's gap is also reported to the other parties of its calls.
	LevelPartyGaps = 19

	// LevelLongTexts: every node reads XML texts of over 16 KiB, so clients may send them.
	LevelLongTexts = 19

	// LevelRequestTexts: a client's node gives a request's secret part to each new leader, so any leader can send a
	// waiting request.
	LevelRequestTexts = 19

	// LevelRefusalReasons: the outcome of a keyed request keeps the driver's reason for a refusal.
	LevelRefusalReasons = 19

	// LevelKeyedSecrets: a keyed request can have digits outside the Raft log, and an entry in the audit log.
	LevelKeyedSecrets = 19

	// LevelQueueWrapUp: a queue can have a wrap-up time.
	LevelQueueWrapUp = 19

	// LevelRenamedQueues: the agents of a softswitch's queue get a snapshot when its aliases change.
	LevelRenamedQueues = 19
)

// CheckLevel fails if this build can't go on at a feature level.
func CheckLevel(level uint32) error {
	if level > MaxLevel {
		return fmt.Errorf("the cluster is moving to feature level %d, but this build supports up to %d: upgrade this node", level, MaxLevel)
	}
	return nil
}
