package xsi

import "reflect"

// family are the events that one struct tells.
type family struct {
	data EventData
	// types are in groups of the same children, as kindOf reads them: those that
	// not all events of the family have.
	types map[string][]EventType
}

// families are all events that are known.
var families = []family{
	{new(CallEvent), map[string][]EventType{
		"": {
			CallOriginating, CallOriginated, CallCollecting, CallReceived, CallAnswered, CallReleasing, CallWasReleased,
			CallWasHeld, CallRetrieved, CallTransferred, CallForwarded, CallUpdated, CallPickedUp, CallParkRetrieved,
			CallBargedIn, CallMonitored, CallWasDetached, CallRecordingStarting, CallRecordingStarted, CallRecordingPaused,
			CallRecordingResumed, "CallSecurityClassificationUpdatedEvent", "CallClientSessionInfoUpdatedEvent", "PlayMusicOnHoldFailureEvent",
		},
		"reason!": {CallRecordingStopped},
	}},
	{new(CallsRedirected), only(CallRedirected)},
	{new(CallSnapshot), only(CallSubscription, CallSubscriptionResync)},
	{new(HookStatusEvent), only(HookStatusChanged)},
	{new(ConferenceEvent), only(
		ConferenceStarted, ConferenceWasHeld, ConferenceRetrieved, ConferenceUpdated, ConferenceReleased, "ConferenceMutedEvent",
		"ConferenceUnmutedEvent", "ConferenceCallMutedEvent", "ConferenceCallUnMutedEvent", "ConferenceCallMadeDeafEvent", "ConferenceCallMadeUnDeafEvent",
	)},

	{new(QueueEvent), map[string][]EventType{
		"":                                       {ACDCallOfferedToAgent, ACDCallAnsweredByAgent, ACDCallReleased, ACDCallEscaped, "ACDWhisperStartedEvent"},
		"position!":                              {ACDCallReordered, ACDCallPromoted},
		"position! redirections":                 {ACDCallAdded},
		"position redirect":                      {ACDCallBounced},
		"entrancePlaying":                        {ACDCallAbandoned},
		"redirect!":                              {ACDCallTransferred},
		"reason":                                 {ACDCallUpdated},
		"redirect reason!":                       {ACDCallStrandedTreatmentCompleted, ACDCallStrandedUnavailableTreatment},
		"redirect treatmentStarted":              {ACDCallStrandedUnavailable},
		"redirect treatmentStarted redirections": {ACDCallStranded},
		"overflowReason! redirect treatmentStarted redirections": {ACDCallOverflowed},
		"overflowReason! redirect reason!":                       {ACDCallOverflowedTreatmentCompleted},
	}},
	{new(QueueSnapshot), only(ACDSubscription, ACDSubscriptionResync)},
	{new(PolicyEvent), map[string][]EventType{
		"acdName! acdNumber! redirect treatmentStarted redirections": {
			ACDCallForwarded, ACDHolidayPolicyApplied, ACDNightPolicyApplied,
		},
		"acdName! acdNumber! redirect reason!": {
			"ACDCallForwardedTreatmentCompletedEvent", "ACDHolidayPolicyTreatmentCompletedEvent", "ACDNightPolicyTreatmentCompletedEvent",
		},
		"routePointName! routePointNumber! redirect treatmentStarted redirections": {
			RoutePointCallForwarded, RoutePointHolidayPolicyApplied, RoutePointNightPolicyApplied,
		},
		"routePointName! routePointNumber! redirect reason!": {
			"RoutePointCallForwardedTreatmentCompletedEvent", "RoutePointHolidayPolicyTreatmentCompletedEvent",
			"RoutePointNightPolicyTreatmentCompletedEvent",
		},
		"routePointName! routePointNumber! receiveTime! redirections":  {"RoutePointNewCallEvent"},
		"routePointName! routePointNumber! redirections rejectReason!": {"RoutePointCallRejectedEvent"},
	}},

	{new(AgentSubscriptionEvent), only("AgentSubscriptionEvent")},
	{new(AgentStateEvent), only(AgentStateChanged)},
	{new(AgentJoinEvent), only("ACDAgentJoinUpdateEvent")},
	{new(DispositionCodeEvent), only("AgentDispositionCodeAddedEvent")},

	{new(RoutePointEvent), map[string][]EventType{
		"": {
			RoutePointCallAbandoned, RoutePointCallOfferedToAgent, RoutePointCallAnsweredByAgent, "RoutePointOutgoingCallOriginatedEvent",
			"RoutePointOutgoingCallAnsweredEvent", "RoutePointBusyStartedEvent", "RoutePointMOHStartedEvent", "RoutePointRingbackStartedEvent",
			"RoutePointSilenceStartedEvent", RoutePointTreatmentStarted, "RoutePointWhisperStartedEvent", "RoutePointConnectingToVoiceXMLEvent",
			"RoutePointConnectedToVoiceXMLEvent", "RoutePointFailedVoiceXMLEvent",
		},
		"playCollectResult!": {
			RoutePointBusyCompleted, RoutePointMOHCompleted, RoutePointRingbackCompleted, RoutePointSilenceCompleted,
			RoutePointTreatmentCompleted,
		},
		"redirections": {RoutePointCallAdded},
		"releaseReason! outgoingCallReleaseCause cpdResult":     {RoutePointCallReleased},
		"failureReason! redirect":                               {RoutePointCallFailed},
		"overFlowReason redirect treatmentStarted redirections": {RoutePointCallOverflowed},
		"overFlowReason redirect reason!":                       {RoutePointCallOverflowedTreatmentCompleted},
		"redirect!":                                             {RoutePointCallTransferred},
		"cpdResult reason":                                      {RoutePointCallUpdated},
		"redirect":                                              {RoutePointCallBounced},
	}},
	{new(RoutePointSnapshot), only("RoutePointSubscriptionEvent", RoutePointSubscriptionResync)},
	{new(RoutePointFailedEvent), only(RoutePointFailed)},
	{new(RoutePointRecoveredEvent), only(RoutePointRecovered)},

	{new(ServiceEvent), map[string][]EventType{
		"ringSplash":                         {DoNotDisturb},
		"forwardToPhoneNumber ringSplash":    {CallForwardingAlways, "CallForwardingAlwaysSecondaryEvent"},
		"forwardToPhoneNumber":               {CallForwardingBusy},
		"forwardToPhoneNumber numberOfRings": {CallForwardingNoAnswer},
	}},
	{new(SubscriptionTerminatedEvent), only("SubscriptionTerminatedEvent")},
}

// only are events that all have the same children.
func only(types ...EventType) map[string][]EventType { return map[string][]EventType{"": types} }

// eventTypes have for each event the struct to begin with, and its kind.
var eventTypes = func() map[EventType]eventType {
	table := map[EventType]eventType{}
	for _, f := range families {
		for children, types := range f.types {
			for _, t := range types {
				data := fresh(f.data)
				if named := reflect.ValueOf(data).Elem().FieldByName("Type"); named.IsValid() {
					named.SetString(string(t))
				}
				table[t] = eventType{data, kindOf(children)}
			}
		}
	}
	return table
}()

type eventType struct {
	data EventData
	kind kind
}

// fresh returns a copy of a struct to be filled.
func fresh[P any](first P) P {
	v := reflect.New(reflect.TypeOf(first).Elem())
	v.Elem().Set(reflect.ValueOf(first).Elem())
	return v.Interface().(P)
}
