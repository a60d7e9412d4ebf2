package csta

// The error values of ECMA-323 that errors.go does not have. Holdline passes them on without
// naming them; they are exported for users of this package.
const (
	OpAccountCodeNotSupported                  ErrorValue = "accountCodeNotSupported"
	OpAgentGroupNotSupported                   ErrorValue = "agentGroupNotSupported"
	OpAgentPasswordNotSupported                ErrorValue = "agentPasswordNotSupported"
	OpAgentStateNotSupported                   ErrorValue = "agentStateNotSupported"
	OpAgentStateOutOfRange                     ErrorValue = "agentStateOutOfRange"
	OpAlertTimeNotSupported                    ErrorValue = "alertTimeNotSupported"
	OpAlertTimeOutOfRange                      ErrorValue = "alertTimeOutOfRange"
	OpAllocationNotSupported                   ErrorValue = "allocationNotSupported"
	OpAllocationOutOfRange                     ErrorValue = "allocationOutOfRange"
	OpAuthorisationCodeNotSupported            ErrorValue = "authorisationCodeNotSupported"
	OpAutoAnswerNotSupported                   ErrorValue = "autoAnswerNotSupported"
	OpAutoAnswerOutOfRange                     ErrorValue = "autoAnswerOutOfRange"
	OpBitRateNotSupported                      ErrorValue = "bitRateNotSupported"
	OpBitRateOutOfRange                        ErrorValue = "bitRateOutOfRange"
	OpButtonNotSupported                       ErrorValue = "buttonNotSupported"
	OpCallTypeNotSupported                     ErrorValue = "callTypeNotSupported"
	OpCallTypeOutOfRange                       ErrorValue = "callTypeOutOfRange"
	OpCharactersToSendNotSupported             ErrorValue = "charactersToSendNotSupported"
	OpConnectionRateNotSupported               ErrorValue = "connectionRateNotSupported"
	OpConnectionRateOutOfRange                 ErrorValue = "connectionRateOutOfRange"
	OpConnectionReservationNotSupported        ErrorValue = "connectionReservationNotSupported"
	OpConnectionReservoationOutOfRange         ErrorValue = "connectionReservoationOutOfRange"
	OpConsultPurposeNotSupported               ErrorValue = "consultPurposeNotSupported"
	OpConsultPurposeOutOfRange                 ErrorValue = "consultPurposeOutOfRange"
	OpCorrelatorDataNotSupported               ErrorValue = "correlatorDataNotSupported"
	OpCorrelatorDataOutOfRange                 ErrorValue = "correlatorDataOutOfRange"
	OpDelayToleranceNotSupported               ErrorValue = "delayToleranceNotSupported"
	OpDelayToleranceOutOfRange                 ErrorValue = "delayToleranceOutOfRange"
	OpDestinationDetectNotSupported            ErrorValue = "destinationDetectNotSupported"
	OpDestinationDetectOutOfRange              ErrorValue = "destinationDetectOutOfRange"
	OpDigitModeNotSupported                    ErrorValue = "digitModeNotSupported"
	OpDigitModeOutOfRange                      ErrorValue = "digitModeOutOfRange"
	OpDoNotDisturbOutOfRange                   ErrorValue = "doNotDisturbOutOfRange"
	OpErrorValueNotSupported                   ErrorValue = "errorValueNotSupported"
	OpFeatureAlreadySet                        ErrorValue = "featureAlreadySet"
	OpFlowDirectionNotSupported                ErrorValue = "flowDirectionNotSupported"
	OpFlowDirectionOutOfRange                  ErrorValue = "flowDirectionOutOfRange"
	OpForwardingDestinationNotSupported        ErrorValue = "forwardingDestinationNotSupported"
	OpForwardingFlagOutOfRange                 ErrorValue = "forwardingFlagOutOfRange"
	OpForwardingTypeOutOfRange                 ErrorValue = "forwardingTypeOutOfRange"
	OpHookswitchComponentOutOfRange            ErrorValue = "hookswitchComponentOutOfRange"
	OpHookswitchTypeOutOfRange                 ErrorValue = "hookswitchTypeOutOfRange"
	OpInvalidAccountCode                       ErrorValue = "invalidAccountCode"
	OpInvalidActiveCallID                      ErrorValue = "invalidActiveCallID"
	OpInvalidActiveCallObject                  ErrorValue = "invalidActiveCallObject"
	OpInvalidActiveConnectionID                ErrorValue = "invalidActiveConnectionID"
	OpInvalidActiveDeviceID                    ErrorValue = "invalidActiveDeviceID"
	OpInvalidAgentGroup                        ErrorValue = "invalidAgentGroup"
	OpInvalidAgentIdentifier                   ErrorValue = "invalidAgentIdentifier"
	OpInvalidAgentPassword                     ErrorValue = "invalidAgentPassword"
	OpInvalidAgentState                        ErrorValue = "invalidAgentState"
	OpInvalidAlertTime                         ErrorValue = "invalidAlertTime"
	OpInvalidAllocationState                   ErrorValue = "invalidAllocationState"
	OpInvalidAuthCode                          ErrorValue = "invalidAuthCode"
	OpInvalidAutoAnswer                        ErrorValue = "invalidAutoAnswer"
	OpInvalidBitRate                           ErrorValue = "invalidBitRate"
	OpInvalidButtonIdentifier                  ErrorValue = "invalidButtonIdentifier"
	OpInvalidCallToBePickedUpObjectType        ErrorValue = "invalidCallToBePickedUpObjectType"
	OpInvalidCallToDivertObjectType            ErrorValue = "invalidCallToDivertObjectType"
	OpInvalidCallToParkDeviceID                ErrorValue = "invalidCallToParkDeviceID"
	OpInvalidCallToParkObjectType              ErrorValue = "invalidCallToParkObjectType"
	OpInvalidCallType                          ErrorValue = "invalidCallType"
	OpInvalidCalledDeviceID                    ErrorValue = "invalidCalledDeviceID"
	OpInvalidCalledDeviceObjectType            ErrorValue = "invalidCalledDeviceObjectType"
	OpInvalidCallingDeviceID                   ErrorValue = "invalidCallingDeviceID"
	OpInvalidCallingDeviceObjectType           ErrorValue = "invalidCallingDeviceObjectType"
	OpInvalidConnectionRate                    ErrorValue = "invalidConnectionRate"
	OpInvalidConsultPurpose                    ErrorValue = "invalidConsultPurpose"
	OpInvalidCorrelatorData                    ErrorValue = "invalidCorrelatorData"
	OpInvalidDelayTolerance                    ErrorValue = "invalidDelayTolerance"
	OpInvalidDestinationDetect                 ErrorValue = "invalidDestinationDetect"
	OpInvalidDestinationDeviceID               ErrorValue = "invalidDestinationDeviceID"
	OpInvalidDestinationDeviceObject           ErrorValue = "invalidDestinationDeviceObject"
	OpInvalidDivertingDeviceID                 ErrorValue = "invalidDivertingDeviceID"
	OpInvalidDoNotDisturb                      ErrorValue = "invalidDoNotDisturb"
	OpInvalidEscapeCrossRefID                  ErrorValue = "invalidEscapeCrossRefID"
	OpInvalidFeature                           ErrorValue = "invalidFeature"
	OpInvalidFile                              ErrorValue = "invalidFile"
	OpInvalidFlowDirection                     ErrorValue = "invalidFlowDirection"
	OpInvalidForwardingDestination             ErrorValue = "invalidForwardingDestination"
	OpInvalidForwardingFlag                    ErrorValue = "invalidForwardingFlag"
	OpInvalidForwardingType                    ErrorValue = "invalidForwardingType"
	OpInvalidHeldCallID                        ErrorValue = "invalidHeldCallID"
	OpInvalidHeldCallObject                    ErrorValue = "invalidHeldCallObject"
	OpInvalidHeldConnectionID                  ErrorValue = "invalidHeldConnectionID"
	OpInvalidHeldDeviceID                      ErrorValue = "invalidHeldDeviceID"
	OpInvalidHookswitchComponent               ErrorValue = "invalidHookswitchComponent"
	OpInvalidHookswitchType                    ErrorValue = "invalidHookswitchType"
	OpInvalidLampID                            ErrorValue = "invalidLampID"
	OpInvalidLampMode                          ErrorValue = "invalidLampMode"
	OpInvalidMessageWaitingSetting             ErrorValue = "invalidMessageWaitingSetting"
	OpInvalidMicrophoneGain                    ErrorValue = "invalidMicrophoneGain"
	OpInvalidMicrophoneMute                    ErrorValue = "invalidMicrophoneMute"
	OpInvalidMonitorFilter                     ErrorValue = "invalidMonitorFilter"
	OpInvalidMonitorObjectType                 ErrorValue = "invalidMonitorObjectType"
	OpInvalidMsgID                             ErrorValue = "invalidMsgID"
	OpInvalidNumberOFChannels                  ErrorValue = "invalidNumberOFChannels"
	OpInvalidObjectType                        ErrorValue = "invalidObjectType"
	OpInvalidParameterValue                    ErrorValue = "invalidParameterValue"
	OpInvalidParkToDeviceID                    ErrorValue = "invalidParkToDeviceID"
	OpInvalidParkToObjectType                  ErrorValue = "invalidParkToObjectType"
	OpInvalidParticipationType                 ErrorValue = "invalidParticipationType"
	OpInvalidPickUpDeviceID                    ErrorValue = "invalidPickUpDeviceID"
	OpInvalidRemainRetry                       ErrorValue = "invalidRemainRetry"
	OpInvalidRingCount                         ErrorValue = "invalidRingCount"
	OpInvalidRingPattern                       ErrorValue = "invalidRingPattern"
	OpInvalidRingVolume                        ErrorValue = "invalidRingVolume"
	OpInvalidRouteingAlgorithm                 ErrorValue = "invalidRouteingAlgorithm"
	OpInvalidSpeakerMute                       ErrorValue = "invalidSpeakerMute"
	OpInvalidSpeakerVolume                     ErrorValue = "invalidSpeakerVolume"
	OpInvalidSwitchingSubdomainCharsType       ErrorValue = "invalidSwitchingSubdomainCharsType"
	OpLampModeOutOfRange                       ErrorValue = "lampModeOutOfRange"
	OpLampNotSupported                         ErrorValue = "lampNotSupported"
	OpMessageIDRequired                        ErrorValue = "messageIDRequired"
	OpMessageWaitingSettingOutOfRange          ErrorValue = "messageWaitingSettingOutOfRange"
	OpMicGainOutOfRange                        ErrorValue = "micGainOutOfRange"
	OpMicMuteOutOfRange                        ErrorValue = "micMuteOutOfRange"
	OpMonitorTypeNotSupported                  ErrorValue = "monitorTypeNotSupported"
	OpMonitorTypeOutOfRange                    ErrorValue = "monitorTypeOutOfRange"
	OpNotDifferentDevices                      ErrorValue = "notDifferentDevices"
	OpNotSameDevice                            ErrorValue = "notSameDevice"
	OpNumberOfChannelsNotSupported             ErrorValue = "numberOfChannelsNotSupported"
	OpNumberOfChannelsOutOfRange               ErrorValue = "numberOfChannelsOutOfRange"
	OpParameterNotSupported                    ErrorValue = "parameterNotSupported"
	OpParameterTypeNotSupported                ErrorValue = "parameterTypeNotSupported"
	OpParticipationTypeOutOfRange              ErrorValue = "participationTypeOutOfRange"
	OpPriorityNotSupported                     ErrorValue = "priorityNotSupported"
	OpPrivateDataNotSupported                  ErrorValue = "privateDataNotSupported"
	OpPrivilegeViolationActiveDevice           ErrorValue = "privilegeViolationActiveDevice"
	OpPrivilegeViolationCallToParkDevice       ErrorValue = "privilegeViolationCallToParkDevice"
	OpPrivilegeViolationCalledDevice           ErrorValue = "privilegeViolationCalledDevice"
	OpPrivilegeViolationCallingDevice          ErrorValue = "privilegeViolationCallingDevice"
	OpPrivilegeViolationDestinationDevice      ErrorValue = "privilegeViolationDestinationDevice"
	OpPrivilegeViolationHeldDevice             ErrorValue = "privilegeViolationHeldDevice"
	OpPrivilegeViolationOnDivertingDevice      ErrorValue = "privilegeViolationOnDivertingDevice"
	OpPrivilegeViolationOnParkToDevice         ErrorValue = "privilegeViolationOnParkToDevice"
	OpPrivilegeViolationPickUpDevice           ErrorValue = "privilegeViolationPickUpDevice"
	OpPrivilegeViolationSpecifiedDevice        ErrorValue = "privilegeViolationSpecifiedDevice"
	OpPulseDurationNotSupported                ErrorValue = "pulseDurationNotSupported"
	OpPulseDurationOutOfRange                  ErrorValue = "pulseDurationOutOfRange"
	OpPulseRateNotSupported                    ErrorValue = "pulseRateNotSupported"
	OpPulseRateOutOfRange                      ErrorValue = "pulseRateOutOfRange"
	OpRemainRetryNotSupported                  ErrorValue = "remainRetryNotSupported"
	OpRequestIncompatibleWithActiveConnection  ErrorValue = "requestIncompatibleWithActiveConnection"
	OpRequestIncompatibleWithActiveDevice      ErrorValue = "requestIncompatibleWithActiveDevice"
	OpRequestIncompatibleWithCallToParkDevice  ErrorValue = "requestIncompatibleWithCallToParkDevice"
	OpRequestIncompatibleWithCalledDevice      ErrorValue = "requestIncompatibleWithCalledDevice"
	OpRequestIncompatibleWithCallingDevice     ErrorValue = "requestIncompatibleWithCallingDevice"
	OpRequestIncompatibleWithConnection        ErrorValue = "requestIncompatibleWithConnection"
	OpRequestIncompatibleWithDestinationDevice ErrorValue = "requestIncompatibleWithDestinationDevice"
	OpRequestIncompatibleWithDevice            ErrorValue = "requestIncompatibleWithDevice"
	OpRequestIncompatibleWithDivertingDevice   ErrorValue = "requestIncompatibleWithDivertingDevice"
	OpRequestIncompatibleWithHeldConnection    ErrorValue = "requestIncompatibleWithHeldConnection"
	OpRequestIncompatibleWithHeldDevice        ErrorValue = "requestIncompatibleWithHeldDevice"
	OpRequestIncompatibleWithMedia             ErrorValue = "requestIncompatibleWithMedia"
	OpRequestIncompatibleWithObject            ErrorValue = "requestIncompatibleWithObject"
	OpRequestIncompatibleWithParkToDevice      ErrorValue = "requestIncompatibleWithParkToDevice"
	OpRequestIncompatibleWithPickupDevice      ErrorValue = "requestIncompatibleWithPickupDevice"
	OpRequestIncompatibleWithSubjectDevice     ErrorValue = "requestIncompatibleWithSubjectDevice"
	OpRingCountNotSupported                    ErrorValue = "ringCountNotSupported"
	OpRingCountOutOfRange                      ErrorValue = "ringCountOutOfRange"
	OpRingPatternOutOfRange                    ErrorValue = "ringPatternOutOfRange"
	OpRingVolumnOutOfRange                     ErrorValue = "ringVolumnOutOfRange"
	OpRouteUsedNotSupported                    ErrorValue = "routeUsedNotSupported"
	OpRouteingAlgorithmOutOfRange              ErrorValue = "routeingAlgorithmOutOfRange"
	OpRouteingTimerExpired                     ErrorValue = "routeingTimerExpired"
	OpSecurityNotSupported                     ErrorValue = "securityNotSupported"
	OpSecurityViolation                        ErrorValue = "securityViolation"
	OpSpeakerMuteOutOfRange                    ErrorValue = "speakerMuteOutOfRange"
	OpSpeakerVolumeOutOfRange                  ErrorValue = "speakerVolumeOutOfRange"
	OpSwSubdomainCCIETypeNotSupported          ErrorValue = "swSubdomainCCIETypeNotSupported"
	OpSwitchingCcittTypeOutOfRange             ErrorValue = "switchingCcittTypeOutOfRange"
	OpSysStatRegIDNotSupported                 ErrorValue = "sysStatRegIDNotSupported"
	OpSystemStatusOutOfRange                   ErrorValue = "systemStatusOutOfRange"
	OpToneCharacterOutOfRange                  ErrorValue = "toneCharacterOutOfRange"
	OpToneDurationNotSupported                 ErrorValue = "toneDurationNotSupported"
	OpToneDurationOutOfRange                   ErrorValue = "toneDurationOutOfRange"
	OpUserDataNotSupported                     ErrorValue = "userDataNotSupported"
	OpValueOutOfRange                          ErrorValue = "valueOutOfRange"
	PerformanceGeneric                         ErrorValue = "generic"
	PerformancePerformanceLimitExceeded        ErrorValue = "performanceLimitExceeded"
	PrivateDataCSTAPrivateDataInfoError        ErrorValue = "cSTAPrivateDataInfoError"
	ResourceActiveDeviceOutOfService           ErrorValue = "activeDeviceOutOfService"
	ResourceCallToParkDeviceOutOfService       ErrorValue = "callToParkDeviceOutOfService"
	ResourceCalledDeviceOutOfService           ErrorValue = "calledDeviceOutOfService"
	ResourceCallingDeviceOutOfService          ErrorValue = "callingDeviceOutOfService"
	ResourceChannelsInUseForBridgedDevices     ErrorValue = "channelsInUseForBridgedDevices"
	ResourceChannelsInUseForData               ErrorValue = "channelsInUseForData"
	ResourceClassifierBusy                     ErrorValue = "classifierBusy"
	ResourceConferenceMemberLimitExceeded      ErrorValue = "conferenceMemberLimitExceeded"
	ResourceDestinationDeviceOutOfService      ErrorValue = "destinationDeviceOutOfService"
	ResourceDeviceOutOfService                 ErrorValue = "deviceOutOfService"
	ResourceDivertingDeviceOutOfService        ErrorValue = "divertingDeviceOutOfService"
	ResourceHeldDeviceOutOfService             ErrorValue = "heldDeviceOutOfService"
	ResourceInternalResourceBusy               ErrorValue = "internalResourceBusy"
	ResourceNetworkBusy                        ErrorValue = "networkBusy"
	ResourceNoMediaChannelsAvailable           ErrorValue = "noMediaChannelsAvailable"
	ResourceOtherResourceOutOfService          ErrorValue = "otherResourceOutOfService"
	ResourceOverallMonitorLimitExceeded        ErrorValue = "overallMonitorLimitExceeded"
	ResourceParkToDeviceOutOfService           ErrorValue = "parkToDeviceOutOfService"
	ResourcePickupDeviceOutOfService           ErrorValue = "pickupDeviceOutOfService"
	ResourceResourceBusy                       ErrorValue = "resourceBusy"
	ResourceResourceOutOfService               ErrorValue = "resourceOutOfService"
	ResourceToneDetectorBusy                   ErrorValue = "toneDetectorBusy"
	ResourceToneGeneratorBusy                  ErrorValue = "toneGeneratorBusy"
	SecurityGeneric                            ErrorValue = "generic"
	SecuritySecurityInfoViolated               ErrorValue = "securityInfoViolated"
	SecuritySequenceNumberViolated             ErrorValue = "sequenceNumberViolated"
	SecurityTimeStampViolated                  ErrorValue = "timeStampViolated"
	StateBeginningOfMsg                        ErrorValue = "beginningOfMsg"
	StateConnectedCallExists                   ErrorValue = "connectedCallExists"
	StateEndOfMsg                              ErrorValue = "endOfMsg"
	StateGeneric                               ErrorValue = "generic"
	StateIncorrectMsgState                     ErrorValue = "incorrectMsgState"
	StateInvalidActiveConnectionState          ErrorValue = "invalidActiveConnectionState"
	StateInvalidActiveDeviceState              ErrorValue = "invalidActiveDeviceState"
	StateInvalidCallToParkDeviceState          ErrorValue = "invalidCallToParkDeviceState"
	StateInvalidCalledDeviceState              ErrorValue = "invalidCalledDeviceState"
	StateInvalidCallingDeviceState             ErrorValue = "invalidCallingDeviceState"
	StateInvalidConnectionIDForActiveCall      ErrorValue = "invalidConnectionIDForActiveCall"
	StateInvalidConnectionState                ErrorValue = "invalidConnectionState"
	StateInvalidDestinationDeviceState         ErrorValue = "invalidDestinationDeviceState"
	StateInvalidDeviceState                    ErrorValue = "invalidDeviceState"
	StateInvalidDivertingDeviceState           ErrorValue = "invalidDivertingDeviceState"
	StateInvalidHeldConnectionState            ErrorValue = "invalidHeldConnectionState"
	StateInvalidHeldDeviceState                ErrorValue = "invalidHeldDeviceState"
	StateInvalidObjectState                    ErrorValue = "invalidObjectState"
	StateInvalidParkToDeviceState              ErrorValue = "invalidParkToDeviceState"
	StateMsgSuspended                          ErrorValue = "msgSuspended"
	StateNoActiveCall                          ErrorValue = "noActiveCall"
	StateNoCallToAnswer                        ErrorValue = "noCallToAnswer"
	StateNoCallToClear                         ErrorValue = "noCallToClear"
	StateNoCallToComplete                      ErrorValue = "noCallToComplete"
	StateNoConnectionToClear                   ErrorValue = "noConnectionToClear"
	StateNoHeldCall                            ErrorValue = "noHeldCall"
	StateNotAbleToPlay                         ErrorValue = "notAbleToPlay"
	StateNotAbleToResume                       ErrorValue = "notAbleToResume"
	SubscribedGeneric                          ErrorValue = "generic"
	SubscribedObjectMonitorLimitExceeded       ErrorValue = "objectMonitorLimitExceeded"
	SubscribedObjectRegistrationLimitExceeded  ErrorValue = "objectRegistrationLimitExceeded"
	SubscribedOutstandingReqLimitExceeded      ErrorValue = "outstandingReqLimitExceeded"
	SubscribedTrunkLimitExceeded               ErrorValue = "trunkLimitExceeded"
)

// Known tells whether ECMA-323 defines the value for its category.
func (e *ErrorCode) Known() bool {
	switch e.Category {
	case ErrorOperation:
		switch e.Value {
		case OpGeneric, OpAtLeastOneConditionalParameterNotProvided, OpFeatureAlreadySet, OpInvalidMsgID,
			OpInvalidParameterValue, OpInvalidAccountCode, OpInvalidAgentGroup, OpInvalidAgentIdentifier,
			OpInvalidAgentPassword, OpInvalidAgentState, OpInvalidAlertTime, OpInvalidAllocationState,
			OpInvalidAuthCode, OpInvalidAutoAnswer, OpInvalidBitRate, OpInvalidButtonIdentifier,
			OpInvalidCallType, OpInvalidConnectionRate, OpInvalidConsultPurpose, OpInvalidCorrelatorData,
			OpInvalidCrossRefID, OpInvalidDelayTolerance, OpInvalidDestination, OpInvalidDestinationDetect,
			OpInvalidDoNotDisturb, OpInvalidEscapeCrossRefID, OpInvalidFeature, OpInvalidFile,
			OpInvalidFlowDirection, OpInvalidForwardingDestination, OpInvalidForwardingFlag,
			OpInvalidForwardingType, OpInvalidHookswitchType, OpInvalidHookswitchComponent, OpInvalidLampMode,
			OpInvalidLampID, OpInvalidMessageWaitingSetting, OpInvalidMicrophoneGain, OpInvalidMicrophoneMute,
			OpInvalidMonitorCrossRefID, OpInvalidMonitorFilter, OpInvalidMonitorObject, OpInvalidMonitorType,
			OpInvalidNumberOFChannels, OpInvalidParticipationType, OpInvalidRemainRetry, OpInvalidRingCount,
			OpInvalidRingPattern, OpInvalidRingVolume, OpInvalidRouteingAlgorithm, OpInvalidRouteingCrossRefID,
			OpInvalidRouteRegistrationCrossRefID, OpInvalidSpeakerVolume, OpInvalidSpeakerMute,
			OpInvalidSwitchingSubdomainCharsType, OpInvalidObjectType, OpInvalidActiveCallObject,
			OpInvalidCalledDeviceObjectType, OpInvalidCallingDeviceObjectType,
			OpInvalidCallToBePickedUpObjectType, OpInvalidCallToDivertObjectType, OpInvalidCallToParkObjectType,
			OpInvalidDestinationDeviceObject, OpInvalidHeldCallObject, OpInvalidMonitorObjectType,
			OpInvalidParkToObjectType, OpMessageIDRequired, OpNotDifferentDevices, OpNotSameDevice,
			OpObjectNotKnown, OpInvalidCallID, OpInvalidActiveCallID, OpInvalidHeldCallID,
			OpInvalidConnectionID, OpInvalidActiveConnectionID, OpInvalidHeldConnectionID, OpInvalidDeviceID,
			OpInvalidActiveDeviceID, OpInvalidCalledDeviceID, OpInvalidCallingDeviceID,
			OpInvalidCallToParkDeviceID, OpInvalidDestinationDeviceID, OpInvalidDivertingDeviceID,
			OpInvalidHeldDeviceID, OpInvalidParkToDeviceID, OpInvalidPickUpDeviceID, OpParameterNotSupported,
			OpAccountCodeNotSupported, OpAgentGroupNotSupported, OpAgentPasswordNotSupported,
			OpAgentStateNotSupported, OpAlertTimeNotSupported, OpAllocationNotSupported,
			OpAuthorisationCodeNotSupported, OpAutoAnswerNotSupported, OpBitRateNotSupported,
			OpButtonNotSupported, OpCallTypeNotSupported, OpCharactersToSendNotSupported,
			OpConnectionRateNotSupported, OpConnectionReservationNotSupported, OpConsultPurposeNotSupported,
			OpCorrelatorDataNotSupported, OpDelayToleranceNotSupported, OpDestinationDetectNotSupported,
			OpDigitModeNotSupported, OpErrorValueNotSupported, OpFlowDirectionNotSupported,
			OpForwardingDestinationNotSupported, OpLampNotSupported, OpMonitorTypeNotSupported,
			OpNumberOfChannelsNotSupported, OpParameterTypeNotSupported, OpPriorityNotSupported,
			OpPrivateDataNotSupported, OpPulseDurationNotSupported, OpPulseRateNotSupported,
			OpRemainRetryNotSupported, OpRingCountNotSupported, OpRouteUsedNotSupported, OpSecurityNotSupported,
			OpSwSubdomainCCIETypeNotSupported, OpToneDurationNotSupported, OpSysStatRegIDNotSupported,
			OpUserDataNotSupported, OpPrivilegeViolationSpecifiedDevice, OpPrivilegeViolationActiveDevice,
			OpPrivilegeViolationCalledDevice, OpPrivilegeViolationCallingDevice,
			OpPrivilegeViolationCallToParkDevice, OpPrivilegeViolationDestinationDevice,
			OpPrivilegeViolationOnDivertingDevice, OpPrivilegeViolationHeldDevice,
			OpPrivilegeViolationOnParkToDevice, OpPrivilegeViolationPickUpDevice, OpRouteingTimerExpired,
			OpRequestIncompatibleWithObject, OpRequestIncompatibleWithConnection,
			OpRequestIncompatibleWithActiveConnection, OpRequestIncompatibleWithHeldConnection,
			OpRequestIncompatibleWithDevice, OpRequestIncompatibleWithCalledDevice,
			OpRequestIncompatibleWithCallingDevice, OpRequestIncompatibleWithSubjectDevice,
			OpRequestIncompatibleWithActiveDevice, OpRequestIncompatibleWithCallToParkDevice,
			OpRequestIncompatibleWithDestinationDevice, OpRequestIncompatibleWithDivertingDevice,
			OpRequestIncompatibleWithHeldDevice, OpRequestIncompatibleWithMedia,
			OpRequestIncompatibleWithParkToDevice, OpRequestIncompatibleWithPickupDevice, OpServiceNotSupported,
			OpSecurityViolation, OpValueOutOfRange, OpAgentStateOutOfRange, OpAlertTimeOutOfRange,
			OpAllocationOutOfRange, OpAutoAnswerOutOfRange, OpBitRateOutOfRange, OpCallTypeOutOfRange,
			OpConnectionRateOutOfRange, OpConnectionReservoationOutOfRange, OpConsultPurposeOutOfRange,
			OpCorrelatorDataOutOfRange, OpDelayToleranceOutOfRange, OpDestinationDetectOutOfRange,
			OpDigitModeOutOfRange, OpDoNotDisturbOutOfRange, OpFlowDirectionOutOfRange,
			OpForwardingFlagOutOfRange, OpForwardingTypeOutOfRange, OpHookswitchComponentOutOfRange,
			OpHookswitchTypeOutOfRange, OpLampModeOutOfRange, OpMessageWaitingSettingOutOfRange,
			OpMicGainOutOfRange, OpMicMuteOutOfRange, OpMonitorTypeOutOfRange, OpNumberOfChannelsOutOfRange,
			OpParticipationTypeOutOfRange, OpPulseDurationOutOfRange, OpPulseRateOutOfRange,
			OpRingCountOutOfRange, OpRingPatternOutOfRange, OpRingVolumnOutOfRange,
			OpRouteingAlgorithmOutOfRange, OpSpeakerMuteOutOfRange, OpSpeakerVolumeOutOfRange,
			OpSwitchingCcittTypeOutOfRange, OpSystemStatusOutOfRange, OpToneCharacterOutOfRange,
			OpToneDurationOutOfRange:
			return true
		}
	case ErrorSecurity:
		switch e.Value {
		case SecurityGeneric, SecuritySequenceNumberViolated, SecurityTimeStampViolated,
			SecuritySecurityInfoViolated:
			return true
		}
	case ErrorStateIncompatibility:
		switch e.Value {
		case StateGeneric, StateInvalidObjectState, StateInvalidDeviceState, StateConnectedCallExists,
			StateInvalidActiveDeviceState, StateInvalidCalledDeviceState, StateInvalidCallingDeviceState,
			StateInvalidCallToParkDeviceState, StateInvalidDestinationDeviceState,
			StateInvalidDivertingDeviceState, StateInvalidHeldDeviceState, StateInvalidParkToDeviceState,
			StateInvalidConnectionState, StateInvalidActiveConnectionState,
			StateInvalidConnectionIDForActiveCall, StateInvalidHeldConnectionState, StateNoActiveCall,
			StateNoCallToAnswer, StateNoCallToClear, StateNoCallToComplete, StateNoConnectionToClear,
			StateNoHeldCall, StateIncorrectMsgState, StateBeginningOfMsg, StateEndOfMsg, StateMsgSuspended,
			StateNotAbleToPlay, StateNotAbleToResume:
			return true
		}
	case ErrorSystemResource:
		switch e.Value {
		case ResourceGeneric, ResourceResourceBusy, ResourceInternalResourceBusy, ResourceClassifierBusy,
			ResourceNoMediaChannelsAvailable, ResourceChannelsInUseForBridgedDevices,
			ResourceChannelsInUseForData, ResourceToneDetectorBusy, ResourceToneGeneratorBusy,
			ResourceNetworkBusy, ResourceResourceOutOfService, ResourceDeviceOutOfService,
			ResourceActiveDeviceOutOfService, ResourceCalledDeviceOutOfService,
			ResourceCallingDeviceOutOfService, ResourceCallToParkDeviceOutOfService,
			ResourceDestinationDeviceOutOfService, ResourceDivertingDeviceOutOfService,
			ResourceHeldDeviceOutOfService, ResourceParkToDeviceOutOfService, ResourcePickupDeviceOutOfService,
			ResourceNetworkOutOfService, ResourceOtherResourceOutOfService, ResourceResourceLimitExceeded,
			ResourceOverallMonitorLimitExceeded, ResourceConferenceMemberLimitExceeded,
			ResourceRegistrationLimitExceeded, ResourceConferenceResourceCannotBeSatisfied,
			ResourceMaxDevicesExceeded, ResourceStartTimeOutOfRange, ResourceDurationExceeded:
			return true
		}
	case ErrorSubscribedResource:
		switch e.Value {
		case SubscribedGeneric, SubscribedObjectMonitorLimitExceeded, SubscribedTrunkLimitExceeded,
			SubscribedOutstandingReqLimitExceeded, SubscribedObjectRegistrationLimitExceeded:
			return true
		}
	case ErrorPerformance:
		switch e.Value {
		case PerformanceGeneric, PerformancePerformanceLimitExceeded:
			return true
		}
	case ErrorPrivateData:
		switch e.Value {
		case PrivateDataCSTAPrivateDataInfoError:
			return true
		}
	case ErrorUnspecified, ErrorPrivateCode:
		return true
	}
	return false
}
