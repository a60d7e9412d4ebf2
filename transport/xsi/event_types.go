package xsi

// EventType is the name of an event in the schema. Those that somebody asks for
// have a constant; families has all.
type EventType string

// Events of calls (§4.7.1). The packages Basic, Standard and Advanced Call
// bring more of them each.
const (
	CallOriginating       EventType = "CallOriginatingEvent" // click-to-dial, before the user's own phone is off the hook
	CallOriginated        EventType = "CallOriginatedEvent"
	CallCollecting        EventType = "CallCollectingEvent"
	CallReceived          EventType = "CallReceivedEvent" // Advanced Call: before services had their say
	CallAnswered          EventType = "CallAnsweredEvent" // there may be several
	CallReleasing         EventType = "CallReleasingEvent"
	CallWasReleased       EventType = "CallReleasedEvent"
	CallWasHeld           EventType = "CallHeldEvent"
	CallRetrieved         EventType = "CallRetrievedEvent"
	CallTransferred       EventType = "CallTransferredEvent"
	CallForwarded         EventType = "CallForwardedEvent"
	CallUpdated           EventType = "CallUpdatedEvent" // compare all fields: it doesn't say which changed
	CallPickedUp          EventType = "CallPickedUpEvent"
	CallParkRetrieved     EventType = "CallParkRetrievedEvent"
	CallBargedIn          EventType = "CallBargedInEvent"
	CallMonitored         EventType = "CallMonitoredEvent"
	CallWasDetached       EventType = "CallDetachedEvent" // CallWasReleased follows at once
	CallRecordingStarting EventType = "CallRecordingStartingEvent"
	CallRecordingStarted  EventType = "CallRecordingStartedEvent"
	CallRecordingPaused   EventType = "CallRecordingPausedEvent"
	CallRecordingResumed  EventType = "CallRecordingResumedEvent"
	CallRecordingStopped  EventType = "CallRecordingStoppedEvent"

	CallRedirected         EventType = "CallRedirectedEvent"
	CallSubscription       EventType = "CallSubscriptionEvent"       // after subscribing and refreshing; unsolicited: some calls are lost
	CallSubscriptionResync EventType = "CallSubscriptionResyncEvent" // the server lost updates
	HookStatusChanged      EventType = "HookStatusEvent"

	ConferenceStarted   EventType = "ConferenceStartedEvent"
	ConferenceWasHeld   EventType = "ConferenceHeldEvent"
	ConferenceRetrieved EventType = "ConferenceRetrievedEvent"
	ConferenceUpdated   EventType = "ConferenceUpdatedEvent"
	ConferenceReleased  EventType = "ConferenceReleasedEvent"
)

// Events of queues, Call Center Queue (§4.7.3). The type names of the stranded
// treatments are misspelt in the schema.
const (
	ACDCallAdded                        EventType = "ACDCallAddedEvent"
	ACDCallOfferedToAgent               EventType = "ACDCallOfferedToAgentEvent"
	ACDCallAnsweredByAgent              EventType = "ACDCallAnsweredByAgentEvent"
	ACDCallAbandoned                    EventType = "ACDCallAbandonedEvent"
	ACDCallReleased                     EventType = "ACDCallReleasedEvent"
	ACDCallOverflowed                   EventType = "ACDCallOverflowedEvent"
	ACDCallTransferred                  EventType = "ACDCallTransferredEvent"
	ACDCallUpdated                      EventType = "ACDCallUpdatedEvent"
	ACDCallBounced                      EventType = "ACDCallBouncedEvent"
	ACDCallReordered                    EventType = "ACDCallReorderedEvent"
	ACDCallPromoted                     EventType = "ACDCallPromotedEvent"
	ACDCallEscaped                      EventType = "ACDCallEscapedEvent"
	ACDCallStranded                     EventType = "ACDCallStrandedEvent"
	ACDCallStrandedTreatmentCompleted   EventType = "ACDCallStrandedTreatementCompletedEvent"
	ACDCallOverflowedTreatmentCompleted EventType = "ACDCallOverflowedTreatmentCompletedEvent"
	ACDCallStrandedUnavailable          EventType = "ACDCallStrandedUnavailableEvent"
	ACDCallStrandedUnavailableTreatment EventType = "ACDCallStrandedUnavailableTreatementCompletedEvent"
	ACDCallForwarded                    EventType = "ACDCallForwardedEvent"
	ACDHolidayPolicyApplied             EventType = "ACDHolidayPolicyAppliedEvent"
	ACDNightPolicyApplied               EventType = "ACDNightPolicyAppliedEvent"
	ACDSubscription                     EventType = "ACDSubscriptionEvent"
	ACDSubscriptionResync               EventType = "ACDSubscriptionResyncEvent"
)

// AgentStateChanged is the event of agents, Call Center Agent, that tells their state.
const AgentStateChanged EventType = "AgentStateEvent"

// Events of route points, Route Point Queue (§4.7.2).
const (
	RoutePointCallForwarded                    EventType = "RoutePointCallForwardedEvent"
	RoutePointHolidayPolicyApplied             EventType = "RoutePointHolidayPolicyAppliedEvent"
	RoutePointNightPolicyApplied               EventType = "RoutePointNightPolicyAppliedEvent"
	RoutePointCallAdded                        EventType = "RoutePointCallAddedEvent"
	RoutePointCallAbandoned                    EventType = "RoutePointCallAbandonedEvent"
	RoutePointCallReleased                     EventType = "RoutePointCallReleasedEvent"
	RoutePointCallFailed                       EventType = "RoutePointCallFailedEvent"
	RoutePointCallOverflowed                   EventType = "RoutePointCallOverflowedEvent"
	RoutePointCallOverflowedTreatmentCompleted EventType = "RoutePointCallOverflowedTreatmentCompletedEvent"
	RoutePointCallTransferred                  EventType = "RoutePointCallTransferredEvent"
	RoutePointCallUpdated                      EventType = "RoutePointCallUpdatedEvent"
	RoutePointCallBounced                      EventType = "RoutePointCallBouncedEvent"
	RoutePointCallOfferedToAgent               EventType = "RoutePointCallOfferedToAgentEvent"
	RoutePointCallAnsweredByAgent              EventType = "RoutePointCallAnsweredByAgentEvent"
	RoutePointBusyCompleted                    EventType = "RoutePointBusyCompletedEvent"
	RoutePointMOHCompleted                     EventType = "RoutePointMOHCompletedEvent"
	RoutePointRingbackCompleted                EventType = "RoutePointRingbackCompletedEvent"
	RoutePointSilenceCompleted                 EventType = "RoutePointSilenceCompletedEvent"
	RoutePointTreatmentStarted                 EventType = "RoutePointTreatmentStartedEvent"
	RoutePointTreatmentCompleted               EventType = "RoutePointTreatmentCompletedEvent"
	RoutePointFailed                           EventType = "RoutePointFailedEvent"
	RoutePointRecovered                        EventType = "RoutePointRecoveredEvent"
	RoutePointSubscriptionResync               EventType = "RoutePointSubscriptionResyncEvent"
)

// Events of a user's services, each in the package of its name.
const (
	DoNotDisturb           EventType = "DoNotDisturbEvent"
	CallForwardingAlways   EventType = "CallForwardingAlwaysEvent"
	CallForwardingBusy     EventType = "CallForwardingBusyEvent"
	CallForwardingNoAnswer EventType = "CallForwardingNoAnswerEvent"
)

// eventSpellings are names that the vendor itself spells otherwise than its
// schema.
var eventSpellings = map[EventType]EventType{
	"ACDCallStrandedTreatmentCompletedEvent":            ACDCallStrandedTreatmentCompleted,
	"ACDCallStrandedUnavailableTreatmentCompletedEvent": ACDCallStrandedUnavailableTreatment,
	"ACDCallStrandedUnavailableTreatmentCompleteEvent":  ACDCallStrandedUnavailableTreatment,
}

// Further events that the BroadWorks driver recognises by their type.
const (
	CallForwardingAlwaysSecondary EventType = "CallForwardingAlwaysSecondaryEvent"
	RoutePointNewCall             EventType = "RoutePointNewCallEvent"
	SubscriptionTerminated        EventType = "SubscriptionTerminatedEvent"
)
