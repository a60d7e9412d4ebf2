package csta

// The event causes of ECMA-323 edition 6 that causes.go does not have. Holdline passes them on
// without naming them; they are exported for users of this package.
const (
	CauseACDBusy                      EventCause = "aCDBusy"
	CauseACDForward                   EventCause = "aCDForward"
	CauseACDSaturated                 EventCause = "aCDSaturated"
	CauseActivation                   EventCause = "activation"
	CauseActiveParticipation          EventCause = "activeParticipation"
	CauseAlertTimeExpired             EventCause = "alertTimeExpired"
	CauseAlternate                    EventCause = "alternate"
	CauseAutoWork                     EventCause = "autoWork"
	CauseBabble                       EventCause = "babble"
	CauseBadAttribute                 EventCause = "badAttribute"
	CauseBadGrammar                   EventCause = "badGrammar"
	CauseBadURI                       EventCause = "badURI"
	CauseBadVoice                     EventCause = "badVoice"
	CauseBlocked                      EventCause = "blocked"
	CauseBusyOverflow                 EventCause = "busyOverflow"
	CauseCalendarOverflow             EventCause = "calendarOverflow"
	CauseCallBack                     EventCause = "callBack"
	CauseCallCancelled                EventCause = "callCancelled"
	CauseCallForwardBusy              EventCause = "callForwardBusy"
	CauseCallForwardImmediate         EventCause = "callForwardImmediate"
	CauseCallForwardNoAnswer          EventCause = "callForwardNoAnswer"
	CauseCallPickup                   EventCause = "callPickup"
	CauseCampOn                       EventCause = "campOn"
	CauseCampOnTrunks                 EventCause = "campOnTrunks"
	CauseCapacityOverflow             EventCause = "capacityOverflow"
	CauseCharacterCountReached        EventCause = "characterCountReached"
	CauseConference                   EventCause = "conference"
	CauseConsultation                 EventCause = "consultation"
	CauseDTMFDigitDetected            EventCause = "dTMFDigitDetected"
	CauseDestDetected                 EventCause = "destDetected"
	CauseDestNotObtainable            EventCause = "destNotObtainable"
	CauseDestOutOfOrder               EventCause = "destOutOfOrder"
	CauseDistributed                  EventCause = "distributed"
	CauseDistributionDelay            EventCause = "distributionDelay"
	CauseDoNotDisturb                 EventCause = "doNotDisturb"
	CauseDuplicateDTMF                EventCause = "duplicateDTMF"
	CauseDurationExceeded             EventCause = "durationExceeded"
	CauseEarlyStop                    EventCause = "earlyStop"
	CauseEmptyQueue                   EventCause = "emptyQueue"
	CauseEndOfMessageDetected         EventCause = "endOfMessageDetected"
	CauseEnteringDistribution         EventCause = "enteringDistribution"
	CauseForcedPause                  EventCause = "forcedPause"
	CauseForcedTransition             EventCause = "forcedTransition"
	CauseIncompatibleDestination      EventCause = "incompatibleDestination"
	CauseInterdigitTimeout            EventCause = "interdigitTimeout"
	CauseIntrude                      EventCause = "intrude"
	CauseInvalidAccountCode           EventCause = "invalidAccountCode"
	CauseInvalidConnection            EventCause = "invalidConnection"
	CauseInvalidConnectionState       EventCause = "invalidConnectionState"
	CauseInvalidNumberFormat          EventCause = "invalidNumberFormat"
	CauseJoinCall                     EventCause = "joinCall"
	CauseKeyOperation                 EventCause = "keyOperation"
	CauseKeyOperationInUse            EventCause = "keyOperationInUse"
	CauseLockout                      EventCause = "lockout"
	CauseMaintenance                  EventCause = "maintenance"
	CauseMakePredictiveCall           EventCause = "makePredictiveCall"
	CauseMaxTimeout                   EventCause = "maxTimeout"
	CauseMessageDurationExceeded      EventCause = "messageDurationExceeded"
	CauseMessageSizeExceeded          EventCause = "messageSizeExceeded"
	CauseMultipleAlerting             EventCause = "multipleAlerting"
	CauseMultipleQueuing              EventCause = "multipleQueuing"
	CauseNetworkCongestion            EventCause = "networkCongestion"
	CauseNetworkDialling              EventCause = "networkDialling"
	CauseNetworkNotObtainable         EventCause = "networkNotObtainable"
	CauseNetworkOutOfOrder            EventCause = "networkOutOfOrder"
	CauseNetworkSignal                EventCause = "networkSignal"
	CauseNextMessage                  EventCause = "nextMessage"
	CauseNoAudioSaved                 EventCause = "noAudioSaved"
	CauseNoAvailableAgents            EventCause = "noAvailableAgents"
	CauseNoQueue                      EventCause = "noQueue"
	CauseNoRule                       EventCause = "noRule"
	CauseNoSpeechDetected             EventCause = "noSpeechDetected"
	CauseNormalClearing               EventCause = "normalClearing"
	CauseNotAvailableBearerService    EventCause = "notAvailableBearerService"
	CauseNotSupportedBearerService    EventCause = "notSupportedBearerService"
	CauseNumberChanged                EventCause = "numberChanged"
	CauseNumberUnallocated            EventCause = "numberUnallocated"
	CauseOutOfGrammar                 EventCause = "outOfGrammar"
	CauseOverflow                     EventCause = "overflow"
	CauseOverride                     EventCause = "override"
	CausePark                         EventCause = "park"
	CausePathReplacement              EventCause = "pathReplacement"
	CauseQueueCleared                 EventCause = "queueCleared"
	CauseQueueTimeOverflow            EventCause = "queueTimeOverflow"
	CauseRecall                       EventCause = "recall"
	CauseRecallBusy                   EventCause = "recallBusy"
	CauseRecallForwarded              EventCause = "recallForwarded"
	CauseRecallNoAnswer               EventCause = "recallNoAnswer"
	CauseRecallResourcesNotAvailable  EventCause = "recallResourcesNotAvailable"
	CauseRemainsInQueue               EventCause = "remainsInQueue"
	CauseReorderTone                  EventCause = "reorderTone"
	CauseReserved                     EventCause = "reserved"
	CauseSelectedTrunkBusy            EventCause = "selectedTrunkBusy"
	CauseSilentParticipation          EventCause = "silentParticipation"
	CauseSingleStepConference         EventCause = "singleStepConference"
	CauseSingleStepTransfer           EventCause = "singleStepTransfer"
	CauseSpeechDetected               EventCause = "speechDetected"
	CauseSuspend                      EventCause = "suspend"
	CauseTerminationCharacterReceived EventCause = "terminationCharacterReceived"
	CauseTimeout                      EventCause = "timeout"
	CauseTrunksBusy                   EventCause = "trunksBusy"
	CauseUnauthorisedBearerService    EventCause = "unauthorisedBearerService"
	CauseUnknownOverflow              EventCause = "unknownOverflow"
)

// Known tells whether an edition of ECMA-323 defines the cause.
func (e EventCause) Known(ed Edition) bool {
	if ed < Ed6 && e.inEdition(ed) != e {
		return false
	}
	switch e {
	case CauseACDBusy, CauseACDForward, CauseACDSaturated, CauseActivation, CauseActiveParticipation,
		CauseAlertTimeExpired, CauseAlternate, CauseAutoWork, CauseBabble, CauseBadAttribute,
		CauseBadGrammar, CauseBadURI, CauseBadVoice, CauseBlocked, CauseBusy, CauseBusyOverflow,
		CauseCalendarOverflow, CauseCallBack, CauseCallCancelled, CauseCallForward,
		CauseCallForwardImmediate, CauseCallForwardBusy, CauseCallForwardNoAnswer, CauseCallInterception,
		CauseCallInterceptionBusy, CauseCallInterceptionForwarded, CauseCallInterceptionNoAnswer,
		CauseCallInterceptionResourcesNotAvailable, CauseCallNotAnswered, CauseCallPickup, CauseCampOn,
		CauseCampOnTrunks, CauseCapacityOverflow, CauseCharacterCountReached, CauseConference,
		CauseConsultation, CauseDestDetected, CauseDestNotObtainable, CauseDestOutOfOrder, CauseDistributed,
		CauseDistributionDelay, CauseDoNotDisturb, CauseDTMFDigitDetected, CauseDuplicateDTMF,
		CauseDurationExceeded, CauseEarlyStop, CauseEmptyQueue, CauseEndOfMessageDetected,
		CauseEnteringDistribution, CauseForcedPause, CauseForcedTransition, CauseIncompatibleDestination,
		CauseInterdigitTimeout, CauseIntrude, CauseInvalidAccountCode, CauseInvalidConnection,
		CauseInvalidConnectionState, CauseInvalidNumberFormat, CauseJoinCall, CauseKeyOperation,
		CauseKeyOperationInUse, CauseLawfulInterception, CauseLockout, CauseMaintenance, CauseMakeCall,
		CauseMakeConnection, CauseMakePredictiveCall, CauseMaxTimeout, CauseMessageDurationExceeded,
		CauseMessageSizeExceeded, CauseMultipleAlerting, CauseMultipleQueuing, CauseNetworkCongestion,
		CauseNetworkDialling, CauseNetworkNotObtainable, CauseNetworkOutOfOrder, CauseNetworkSignal,
		CauseNewCall, CauseNextMessage, CauseNoAvailableAgents, CauseNormal, CauseNormalClearing,
		CauseNoAudioSaved, CauseNoQueue, CauseNoRule, CauseNoSpeechDetected, CauseNotAvailableBearerService,
		CauseNotSupportedBearerService, CauseNumberChanged, CauseNumberUnallocated, CauseOutOfGrammar,
		CauseOverflow, CauseOverride, CausePark, CausePathReplacement, CauseQueueCleared,
		CauseQueueTimeOverflow, CauseRecall, CauseRecallBusy, CauseRecallForwarded, CauseRecallNoAnswer,
		CauseRecallResourcesNotAvailable, CauseRedirected, CauseRemainsInQueue, CauseReorderTone,
		CauseReserved, CauseResourcesNotAvailable, CauseSelectedTrunkBusy, CauseSilentParticipation,
		CauseSingleStepConference, CauseSingleStepTransfer, CauseSpeechDetected, CauseSuspend,
		CauseSwitchingFunctionTerminated, CauseTerminationCharacterReceived, CauseTimeout, CauseTransfer,
		CauseTrunksBusy, CauseUnauthorisedBearerService, CauseUnknownOverflow:
		return true
	}
	return false
}
