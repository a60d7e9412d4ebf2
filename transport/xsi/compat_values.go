package xsi

// Values that Holdline does not use itself. They are exported for users of this package.

// DialLocation selects which of a user's phones rings. DialRequest does not take one.
type DialLocation string

// Further values of EventType. Their events are decoded as UnknownEvent unless Known reports true.
const (
	ACDCallForwardedTreatmentCompleted        EventType = "ACDCallForwardedTreatmentCompletedEvent"
	ACDHolidayPolicyTreatmentCompleted        EventType = "ACDHolidayPolicyTreatmentCompletedEvent"
	ACDNightPolicyTreatmentCompleted          EventType = "ACDNightPolicyTreatmentCompletedEvent"
	ACDWhisperStarted                         EventType = "ACDWhisperStartedEvent"
	AgentDispositionCodeAdded                 EventType = "AgentDispositionCodeAddedEvent"
	AgentJoinUpdate                           EventType = "ACDAgentJoinUpdateEvent"
	AgentSubscription                         EventType = "AgentSubscriptionEvent"
	CallForwardingAlwaysSecondary             EventType = "CallForwardingAlwaysSecondaryEvent"
	CallSecurityUpdated                       EventType = "CallSecurityClassificationUpdatedEvent"
	CallSessionInfoUpdated                    EventType = "CallClientSessionInfoUpdatedEvent"
	ConferenceCallMadeDeaf                    EventType = "ConferenceCallMadeDeafEvent"
	ConferenceCallMadeUndeaf                  EventType = "ConferenceCallMadeUnDeafEvent"
	ConferenceCallMuted                       EventType = "ConferenceCallMutedEvent"
	ConferenceCallUnmuted                     EventType = "ConferenceCallUnMutedEvent"
	ConferenceMuted                           EventType = "ConferenceMutedEvent"
	ConferenceUnmuted                         EventType = "ConferenceUnmutedEvent"
	PlayMusicOnHoldFailure                    EventType = "PlayMusicOnHoldFailureEvent"
	RoutePointBusyStarted                     EventType = "RoutePointBusyStartedEvent"
	RoutePointCallForwardedTreatmentCompleted EventType = "RoutePointCallForwardedTreatmentCompletedEvent"
	RoutePointCallRejected                    EventType = "RoutePointCallRejectedEvent"
	RoutePointConnectedToVoiceXML             EventType = "RoutePointConnectedToVoiceXMLEvent"
	RoutePointConnectingToVoiceXML            EventType = "RoutePointConnectingToVoiceXMLEvent"
	RoutePointFailedVoiceXML                  EventType = "RoutePointFailedVoiceXMLEvent"
	RoutePointHolidayPolicyTreatmentCompleted EventType = "RoutePointHolidayPolicyTreatmentCompletedEvent"
	RoutePointMOHStarted                      EventType = "RoutePointMOHStartedEvent"
	RoutePointNewCall                         EventType = "RoutePointNewCallEvent"
	RoutePointNightPolicyTreatmentCompleted   EventType = "RoutePointNightPolicyTreatmentCompletedEvent"
	RoutePointOutgoingCallAnswered            EventType = "RoutePointOutgoingCallAnsweredEvent"
	RoutePointOutgoingCallOriginated          EventType = "RoutePointOutgoingCallOriginatedEvent"
	RoutePointRingbackStarted                 EventType = "RoutePointRingbackStartedEvent"
	RoutePointSilenceStarted                  EventType = "RoutePointSilenceStartedEvent"
	RoutePointSubscription                    EventType = "RoutePointSubscriptionEvent"
	RoutePointWhisperStarted                  EventType = "RoutePointWhisperStartedEvent"
	SubscriptionTerminated                    EventType = "SubscriptionTerminatedEvent"
)

// Further values of EndpointType.
const (
	BroadWorksAnywhereEndpoint EndpointType = "BroadWorksAnywhereEndpoint"
	BroadWorksMobilityEndpoint EndpointType = "BroadWorksMobilityEndpoint"
	ExecutiveAssistantEndpoint EndpointType = "ExecutiveAssistantEndpoint"
)

// Further values of CallState.
const (
	CallIdle CallState = "Idle"
)

// Further values of CallType.
const (
	CallTypeCityWideCentrex CallType = "City-Wide Centrex"
	CallTypeEmergency       CallType = "Emergency"
	CallTypeEnterprise      CallType = "Enterprise"
	CallTypeError           CallType = "Error"
	CallTypeNetwork         CallType = "Network"
	CallTypePrivateDialPlan CallType = "Private Dial Plan"
	CallTypeRepair          CallType = "Repair"
	CallTypeUnknown         CallType = "Unknown"
)

// Further values of DeclineReason.
const (
	DeclineUnavailable DeclineReason = "TemporarilyUnavailable"
)

// Further values of DialLocation.
const (
	LocationAll                  DialLocation = "All"
	LocationBroadWorksAnywhere   DialLocation = "BroadWorksAnywhere"
	LocationFlexibleSeatingGuest DialLocation = "FlexibleSeatingGuest"
	LocationMobility             DialLocation = "Mobility"
	LocationPrimary              DialLocation = "Primary"
	LocationSharedCallAppearance DialLocation = "SharedCallAppearance"
)

// Further values of Package.
const (
	PackageBroadWorksAnywhere           Package = "BroadWorks Anywhere"
	PackageCallCenterAgentMonitoring    Package = "Call Center Agent Monitoring"
	PackageCallCenterConfiguration      Package = "Call Center Configuration"
	PackageCallCenterMonitoring         Package = "Call Center Monitoring"
	PackageCallForwardingAlwaysSecond   Package = "Call Forwarding Always Secondary"
	PackageCallRecording                Package = "Call Recording"
	PackageCallTransfer                 Package = "Call Transfer"
	PackageCallWaiting                  Package = "Call Waiting"
	PackageCollaborateRoom              Package = "Collaborate Room"
	PackageCommPilotExpress             Package = "CommPilot Express"
	PackageFlexibleSeatingGuest         Package = "Flexible Seating Guest"
	PackageHotelingGuest                Package = "Hoteling Guest"
	PackageLastNumberRedial             Package = "Last Number Redial"
	PackageMeetMeConference             Package = "Meet Me Conference"
	PackageMusicOnHold                  Package = "Music On Hold"
	PackageNWayCall                     Package = "N-Way Call"
	PackagePersonalAssistant            Package = "Personal Assistant"
	PackagePushNotificationRegistration Package = "Push Notification Registration"
	PackageRemoteOffice                 Package = "Remote Office"
	PackageSecurityClassification       Package = "Security Classification"
	PackageSequentialRing               Package = "Sequential Ring"
	PackageSilentAlerting               Package = "Silent Alerting"
	PackageSimultaneousRingPersonal     Package = "Simultaneous Ring Personal"
	PackageThirdPartyVoiceMailSupport   Package = "Third-Party Voice Mail Support"
	PackageThreeWayCall                 Package = "Three-Way Call"
	PackageVoiceMailMessageSummary      Package = "Voice Mail Message Summary"
)

// Further values of RedirectReason.
const (
	RedirectAgentWrapUp     RedirectReason = "agent-wrap-up"
	RedirectDoNotDisturb    RedirectReason = "do-not-disturb"
	RedirectFollowMe        RedirectReason = "follow-me"
	RedirectOutOfService    RedirectReason = "out-of-service"
	RedirectRoutePoint      RedirectReason = "route-point"
	RedirectScriptTerminate RedirectReason = "voicexml-script-termination"
	RedirectUnavailable     RedirectReason = "unavailable"
	RedirectVoicemail       RedirectReason = "voicemail"
)

// Further values of TargetType.
const (
	TargetServiceProvider TargetType = "ServiceProvider"
	TargetSystem          TargetType = "System"
)
