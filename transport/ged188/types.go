package ged188

import "strconv"

// Type is a message's number.
type Type uint32

// The messages. Those that the guide only names are left out: statistics, and what is for
// internal use.
const (
	TypeFailureConf                  Type = 1
	TypeFailureEvent                 Type = 2
	TypeOpenReq                      Type = 3
	TypeOpenConf                     Type = 4
	TypeHeartbeatReq                 Type = 5
	TypeHeartbeatConf                Type = 6
	TypeCloseReq                     Type = 7
	TypeCloseConf                    Type = 8
	TypeCallDeliveredEvent           Type = 9
	TypeCallEstablishedEvent         Type = 10
	TypeCallHeldEvent                Type = 11
	TypeCallRetrievedEvent           Type = 12
	TypeCallClearedEvent             Type = 13
	TypeCallConnectionClearedEvent   Type = 14
	TypeCallOriginatedEvent          Type = 15
	TypeCallFailedEvent              Type = 16
	TypeCallConferencedEvent         Type = 17
	TypeCallTransferredEvent         Type = 18
	TypeCallDivertedEvent            Type = 19
	TypeCallServiceInitiatedEvent    Type = 20
	TypeCallQueuedEvent              Type = 21
	TypeCallTranslationRouteEvent    Type = 22
	TypeBeginCallEvent               Type = 23
	TypeEndCallEvent                 Type = 24
	TypeCallDataUpdateEvent          Type = 25
	TypeSetCallDataReq               Type = 26
	TypeSetCallDataConf              Type = 27
	TypeReleaseCallReq               Type = 28
	TypeReleaseCallConf              Type = 29
	TypeAgentStateEvent              Type = 30
	TypeSystemEvent                  Type = 31
	TypeClientEventReportReq         Type = 32
	TypeClientEventReportConf        Type = 33
	TypeCallReachedNetworkEvent      Type = 34
	TypeControlFailureConf           Type = 35
	TypeQueryAgentStateReq           Type = 36
	TypeQueryAgentStateConf          Type = 37
	TypeSetAgentStateReq             Type = 38
	TypeSetAgentStateConf            Type = 39
	TypeAlternateCallReq             Type = 40
	TypeAlternateCallConf            Type = 41
	TypeAnswerCallReq                Type = 42
	TypeAnswerCallConf               Type = 43
	TypeClearCallReq                 Type = 44
	TypeClearCallConf                Type = 45
	TypeClearConnectionReq           Type = 46
	TypeClearConnectionConf          Type = 47
	TypeConferenceCallReq            Type = 48
	TypeConferenceCallConf           Type = 49
	TypeConsultationCallReq          Type = 50
	TypeConsultationCallConf         Type = 51
	TypeDeflectCallReq               Type = 52
	TypeDeflectCallConf              Type = 53
	TypeHoldCallReq                  Type = 54
	TypeHoldCallConf                 Type = 55
	TypeMakeCallReq                  Type = 56
	TypeMakeCallConf                 Type = 57
	TypeMakePredictiveCallReq        Type = 58
	TypeMakePredictiveCallConf       Type = 59
	TypeReconnectCallReq             Type = 60
	TypeReconnectCallConf            Type = 61
	TypeRetrieveCallReq              Type = 62
	TypeRetrieveCallConf             Type = 63
	TypeTransferCallReq              Type = 64
	TypeTransferCallConf             Type = 65
	TypeQueryDeviceInfoReq           Type = 78
	TypeQueryDeviceInfoConf          Type = 79
	TypeSnapshotCallReq              Type = 82
	TypeSnapshotCallConf             Type = 83
	TypeSnapshotDeviceReq            Type = 84
	TypeSnapshotDeviceConf           Type = 85
	TypeCallDequeuedEvent            Type = 86
	TypeSendDTMFSignalReq            Type = 91
	TypeSendDTMFSignalConf           Type = 92
	TypeMonitorStartReq              Type = 93
	TypeMonitorStartConf             Type = 94
	TypeMonitorStopReq               Type = 95
	TypeMonitorStopConf              Type = 96
	TypeChangeMonitorMaskReq         Type = 97
	TypeChangeMonitorMaskConf        Type = 98
	TypeClientSessionOpenedEvent     Type = 99
	TypeClientSessionClosedEvent     Type = 100
	TypeSessionMonitorStartReq       Type = 101
	TypeSessionMonitorStartConf      Type = 102
	TypeSessionMonitorStopReq        Type = 103
	TypeSessionMonitorStopConf       Type = 104
	TypeAgentPreCallEvent            Type = 105
	TypeAgentPreCallAbortEvent       Type = 106
	TypeUserMessageReq               Type = 107
	TypeUserMessageConf              Type = 108
	TypeUserMessageEvent             Type = 109
	TypeRegisterVariablesReq         Type = 110
	TypeRegisterVariablesConf        Type = 111
	TypeQueryAgentStatisticsReq      Type = 112
	TypeQuerySkillGroupStatisticsReq Type = 114
	TypeRTPStartedEvent              Type = 116
	TypeRTPStoppedEvent              Type = 117
	TypeSupervisorAssistReq          Type = 118
	TypeSupervisorAssistConf         Type = 119
	TypeEmergencyCallReq             Type = 121
	TypeEmergencyCallConf            Type = 122
	TypeEmergencyCallEvent           Type = 123
	TypeSuperviseCallReq             Type = 124
	TypeSuperviseCallConf            Type = 125
	TypeAgentTeamConfigEvent         Type = 128
	TypeSetAppDataReq                Type = 129
	TypeSetAppDataConf               Type = 130
	TypeAgentDeskSettingsReq         Type = 131
	TypeAgentDeskSettingsConf        Type = 132
	TypeListAgentTeamReq             Type = 133
	TypeListAgentTeamConf            Type = 134
	TypeMonitorAgentTeamStartReq     Type = 135
	TypeMonitorAgentTeamStartConf    Type = 136
	TypeMonitorAgentTeamStopReq      Type = 137
	TypeMonitorAgentTeamStopConf     Type = 138
	TypeBadCallReq                   Type = 139
	TypeBadCallConf                  Type = 140
	TypeSetDeviceAttributesReq       Type = 141
	TypeSetDeviceAttributesConf      Type = 142
	TypeRegisterServiceReq           Type = 143
	TypeRegisterServiceConf          Type = 144
	TypeUnregisterServiceReq         Type = 145
	TypeUnregisterServiceConf        Type = 146
	TypeStartRecordingReq            Type = 147
	TypeStartRecordingConf           Type = 148
	TypeStopRecordingReq             Type = 149
	TypeStopRecordingConf            Type = 150
	TypeConfigRequestKeyEvent        Type = 230
	TypeConfigKeyEvent               Type = 231
	TypeConfigRequestEvent           Type = 232
	TypeConfigEndEvent               Type = 234
	TypeCallAttributeChangeEvent     Type = 240
	TypeCallAgentGreetingEvent       Type = 248
	TypeAgentGreetingControlReq      Type = 249
	TypeAgentGreetingControlConf     Type = 250
	TypeStandbyActiveEvent           Type = 277
	TypeActiveMaintenanceReq         Type = 278
	TypeActiveMaintenanceConf        Type = 279
	TypeActiveMaintenanceEvent       Type = 280
	TypeStoppingRequests             Type = 281
)

// String is the guide's name.
func (t Type) String() string {
	if f, ok := forms[t]; ok {
		return f.name
	}
	return "message " + strconv.FormatUint(uint64(t), 10)
}

// Length is how many octets the fixed part has in a version; false: the version doesn't have the
// message, or nobody knows it.
func (t Type) Length(v Version) (int, bool) {
	f, ok := forms[t]
	if !ok || v < f.since {
		return 0, false
	}
	return f.size(v), true
}

// forms has the messages' forms. It never changes.
var forms = map[Type]*form{
	TypeFailureConf:                  formOf[FailureConf]("FAILURE_CONF", OldestVersion),
	TypeFailureEvent:                 formOf[FailureEvent]("FAILURE_EVENT", OldestVersion),
	TypeOpenReq:                      formOf[OpenReq]("OPEN_REQ", OldestVersion),
	TypeOpenConf:                     formOf[OpenConf]("OPEN_CONF", OldestVersion),
	TypeHeartbeatReq:                 formOf[Invoke]("HEARTBEAT_REQ", OldestVersion),
	TypeHeartbeatConf:                formOf[Invoke]("HEARTBEAT_CONF", OldestVersion),
	TypeCloseReq:                     formOf[FailureConf]("CLOSE_REQ", OldestVersion),
	TypeCloseConf:                    formOf[Invoke]("CLOSE_CONF", OldestVersion),
	TypeCallDeliveredEvent:           formOf[CallDelivered]("CALL_DELIVERED_EVENT", OldestVersion),
	TypeCallEstablishedEvent:         formOf[CallEstablished]("CALL_ESTABLISHED_EVENT", OldestVersion),
	TypeCallHeldEvent:                formOf[CallOfDevice]("CALL_HELD_EVENT", OldestVersion),
	TypeCallRetrievedEvent:           formOf[CallOfDevice]("CALL_RETRIEVED_EVENT", OldestVersion),
	TypeCallClearedEvent:             formOf[CallCleared]("CALL_CLEARED_EVENT", OldestVersion),
	TypeCallConnectionClearedEvent:   formOf[CallOfDevice]("CALL_CONNECTION_CLEARED_EVENT", OldestVersion),
	TypeCallOriginatedEvent:          formOf[CallOriginated]("CALL_ORIGINATED_EVENT", OldestVersion),
	TypeCallFailedEvent:              formOf[CallFailed]("CALL_FAILED_EVENT", OldestVersion),
	TypeCallConferencedEvent:         formOf[CallJoined]("CALL_CONFERENCED_EVENT", OldestVersion),
	TypeCallTransferredEvent:         formOf[CallJoined]("CALL_TRANSFERRED_EVENT", OldestVersion),
	TypeCallDivertedEvent:            formOf[CallDiverted]("CALL_DIVERTED_EVENT", OldestVersion),
	TypeCallServiceInitiatedEvent:    formOf[CallServiceInitiated]("CALL_SERVICE_INITIATED_EVENT", OldestVersion),
	TypeCallQueuedEvent:              formOf[CallQueued]("CALL_QUEUED_EVENT", OldestVersion),
	TypeCallTranslationRouteEvent:    formOf[Named]("CALL_TRANSLATION_ROUTE_EVENT", OldestVersion),
	TypeBeginCallEvent:               formOf[BeginCall]("BEGIN_CALL_EVENT", OldestVersion),
	TypeEndCallEvent:                 formOf[Call]("END_CALL_EVENT", OldestVersion),
	TypeCallDataUpdateEvent:          formOf[CallDataUpdate]("CALL_DATA_UPDATE_EVENT", OldestVersion),
	TypeSetCallDataReq:               formOf[SetCallData]("SET_CALL_DATA_REQ", OldestVersion),
	TypeSetCallDataConf:              formOf[Invoke]("SET_CALL_DATA_CONF", OldestVersion),
	TypeReleaseCallReq:               formOf[ConnectionOf]("RELEASE_CALL_REQ", OldestVersion),
	TypeReleaseCallConf:              formOf[Invoke]("RELEASE_CALL_CONF", OldestVersion),
	TypeAgentStateEvent:              formOf[AgentStateEvent]("AGENT_STATE_EVENT", OldestVersion),
	TypeSystemEvent:                  formOf[SystemEvent]("SYSTEM_EVENT", OldestVersion),
	TypeClientEventReportReq:         formOf[ClientEventReport]("CLIENT_EVENT_REPORT_REQ", OldestVersion),
	TypeClientEventReportConf:        formOf[Invoke]("CLIENT_EVENT_REPORT_CONF", OldestVersion),
	TypeCallReachedNetworkEvent:      formOf[CallReachedNetwork]("CALL_REACHED_NETWORK_EVENT", OldestVersion),
	TypeControlFailureConf:           formOf[ControlFailure]("CONTROL_FAILURE_CONF", OldestVersion),
	TypeQueryAgentStateReq:           formOf[QueryAgentState]("QUERY_AGENT_STATE_REQ", OldestVersion),
	TypeQueryAgentStateConf:          formOf[AgentStateAnswer]("QUERY_AGENT_STATE_CONF", OldestVersion),
	TypeSetAgentStateReq:             formOf[SetAgentState]("SET_AGENT_STATE_REQ", OldestVersion),
	TypeSetAgentStateConf:            formOf[Invoke]("SET_AGENT_STATE_CONF", OldestVersion),
	TypeAlternateCallReq:             formOf[TwoConnections]("ALTERNATE_CALL_REQ", OldestVersion),
	TypeAlternateCallConf:            formOf[Invoke]("ALTERNATE_CALL_CONF", OldestVersion),
	TypeAnswerCallReq:                formOf[Connection]("ANSWER_CALL_REQ", OldestVersion),
	TypeAnswerCallConf:               formOf[Invoke]("ANSWER_CALL_CONF", OldestVersion),
	TypeClearCallReq:                 formOf[Connection]("CLEAR_CALL_REQ", OldestVersion),
	TypeClearCallConf:                formOf[Invoke]("CLEAR_CALL_CONF", OldestVersion),
	TypeClearConnectionReq:           formOf[Connection]("CLEAR_CONNECTION_REQ", OldestVersion),
	TypeClearConnectionConf:          formOf[Invoke]("CLEAR_CONNECTION_CONF", OldestVersion),
	TypeConferenceCallReq:            formOf[Conference]("CONFERENCE_CALL_REQ", OldestVersion),
	TypeConferenceCallConf:           formOf[JoinedCall]("CONFERENCE_CALL_CONF", OldestVersion),
	TypeConsultationCallReq:          formOf[Consultation]("CONSULTATION_CALL_REQ", OldestVersion),
	TypeConsultationCallConf:         formOf[NewCall]("CONSULTATION_CALL_CONF", OldestVersion),
	TypeDeflectCallReq:               formOf[Deflect]("DEFLECT_CALL_REQ", OldestVersion),
	TypeDeflectCallConf:              formOf[Invoke]("DEFLECT_CALL_CONF", OldestVersion),
	TypeHoldCallReq:                  formOf[Hold]("HOLD_CALL_REQ", OldestVersion),
	TypeHoldCallConf:                 formOf[Invoke]("HOLD_CALL_CONF", OldestVersion),
	TypeMakeCallReq:                  formOf[MakeCall]("MAKE_CALL_REQ", OldestVersion),
	TypeMakeCallConf:                 formOf[NewCall]("MAKE_CALL_CONF", OldestVersion),
	TypeMakePredictiveCallReq:        formOf[MakePredictiveCall]("MAKE_PREDICTIVE_CALL_REQ", OldestVersion),
	TypeMakePredictiveCallConf:       formOf[NewCall]("MAKE_PREDICTIVE_CALL_CONF", OldestVersion),
	TypeReconnectCallReq:             formOf[TwoConnections]("RECONNECT_CALL_REQ", OldestVersion),
	TypeReconnectCallConf:            formOf[Invoke]("RECONNECT_CALL_CONF", OldestVersion),
	TypeRetrieveCallReq:              formOf[Connection]("RETRIEVE_CALL_REQ", OldestVersion),
	TypeRetrieveCallConf:             formOf[Invoke]("RETRIEVE_CALL_CONF", OldestVersion),
	TypeTransferCallReq:              formOf[Transfer]("TRANSFER_CALL_REQ", OldestVersion),
	TypeTransferCallConf:             formOf[JoinedCall]("TRANSFER_CALL_CONF", OldestVersion),
	TypeQueryDeviceInfoReq:           formOf[QueryDeviceInfo]("QUERY_DEVICE_INFO_REQ", OldestVersion),
	TypeQueryDeviceInfoConf:          formOf[DeviceInfo]("QUERY_DEVICE_INFO_CONF", OldestVersion),
	TypeSnapshotCallReq:              formOf[Connection]("SNAPSHOT_CALL_REQ", OldestVersion),
	TypeSnapshotCallConf:             formOf[CallSnapshot]("SNAPSHOT_CALL_CONF", OldestVersion),
	TypeSnapshotDeviceReq:            formOf[SnapshotDevice]("SNAPSHOT_DEVICE_REQ", OldestVersion),
	TypeSnapshotDeviceConf:           formOf[DeviceSnapshot]("SNAPSHOT_DEVICE_CONF", OldestVersion),
	TypeCallDequeuedEvent:            formOf[CallDequeued]("CALL_DEQUEUED_EVENT", OldestVersion),
	TypeSendDTMFSignalReq:            formOf[SendDTMF]("SEND_DTMF_SIGNAL_REQ", OldestVersion),
	TypeSendDTMFSignalConf:           formOf[Invoke]("SEND_DTMF_SIGNAL_CONF", OldestVersion),
	TypeMonitorStartReq:              formOf[MonitorStart]("MONITOR_START_REQ", OldestVersion),
	TypeMonitorStartConf:             formOf[Monitor]("MONITOR_START_CONF", OldestVersion),
	TypeMonitorStopReq:               formOf[Monitor]("MONITOR_STOP_REQ", OldestVersion),
	TypeMonitorStopConf:              formOf[Invoke]("MONITOR_STOP_CONF", OldestVersion),
	TypeChangeMonitorMaskReq:         formOf[ChangeMonitorMask]("CHANGE_MONITOR_MASK_REQ", OldestVersion),
	TypeChangeMonitorMaskConf:        formOf[Invoke]("CHANGE_MONITOR_MASK_CONF", OldestVersion),
	TypeClientSessionOpenedEvent:     formOf[ClientSessionOpened]("CLIENT_SESSION_OPENED_EVENT", OldestVersion),
	TypeClientSessionClosedEvent:     formOf[ClientSessionClosed]("CLIENT_SESSION_CLOSED_EVENT", OldestVersion),
	TypeSessionMonitorStartReq:       formOf[SessionMonitor]("SESSION_MONITOR_START_REQ", OldestVersion),
	TypeSessionMonitorStartConf:      formOf[Monitor]("SESSION_MONITOR_START_CONF", OldestVersion),
	TypeSessionMonitorStopReq:        formOf[SessionMonitor]("SESSION_MONITOR_STOP_REQ", OldestVersion),
	TypeSessionMonitorStopConf:       formOf[Invoke]("SESSION_MONITOR_STOP_CONF", OldestVersion),
	TypeAgentPreCallEvent:            formOf[AgentPreCall]("AGENT_PRE_CALL_EVENT", OldestVersion),
	TypeAgentPreCallAbortEvent:       formOf[AgentPreCallAbort]("AGENT_PRE_CALL_ABORT_EVENT", OldestVersion),
	TypeUserMessageReq:               formOf[UserMessage]("USER_MESSAGE_REQ", OldestVersion),
	TypeUserMessageConf:              formOf[Invoke]("USER_MESSAGE_CONF", OldestVersion),
	TypeUserMessageEvent:             formOf[UserMessageEvent]("USER_MESSAGE_EVENT", OldestVersion),
	TypeRegisterVariablesReq:         formOf[RegisterVariables]("REGISTER_VARIABLES_REQ", OldestVersion),
	TypeRegisterVariablesConf:        formOf[Invoke]("REGISTER_VARIABLES_CONF", OldestVersion),
	TypeQueryAgentStatisticsReq:      formOf[Peripheral]("QUERY_AGENT_STATISTICS_REQ", OldestVersion),
	TypeQuerySkillGroupStatisticsReq: formOf[SkillGroupStatistics]("QUERY_SKILL_GROUP_STATISTICS_REQ", OldestVersion),
	TypeRTPStartedEvent:              formOf[RTPStarted]("RTP_STARTED_EVENT", OldestVersion),
	TypeRTPStoppedEvent:              formOf[RTPStopped]("RTP_STOPPED_EVENT", OldestVersion),
	TypeSupervisorAssistReq:          formOf[Connection]("SUPERVISOR_ASSIST_REQ", OldestVersion),
	TypeSupervisorAssistConf:         formOf[HelpCall]("SUPERVISOR_ASSIST_CONF", OldestVersion),
	TypeEmergencyCallReq:             formOf[Connection]("EMERGENCY_CALL_REQ", OldestVersion),
	TypeEmergencyCallConf:            formOf[HelpCall]("EMERGENCY_CALL_CONF", OldestVersion),
	TypeEmergencyCallEvent:           formOf[EmergencyCallEvent]("EMERGENCY_CALL_EVENT", OldestVersion),
	TypeSuperviseCallReq:             formOf[SuperviseCall]("SUPERVISE_CALL_REQ", OldestVersion),
	TypeSuperviseCallConf:            formOf[SupervisedCall]("SUPERVISE_CALL_CONF", OldestVersion),
	TypeAgentTeamConfigEvent:         formOf[AgentTeamConfig]("AGENT_TEAM_CONFIG_EVENT", OldestVersion),
	TypeSetAppDataReq:                formOf[Invoke]("SET_APP_DATA_REQ", OldestVersion),
	TypeSetAppDataConf:               formOf[Invoke]("SET_APP_DATA_CONF", OldestVersion),
	TypeAgentDeskSettingsReq:         formOf[Peripheral]("AGENT_DESK_SETTINGS_REQ", OldestVersion),
	TypeAgentDeskSettingsConf:        formOf[AgentDeskSettings]("AGENT_DESK_SETTINGS_CONF", OldestVersion),
	TypeListAgentTeamReq:             formOf[ListAgentTeam]("LIST_AGENT_TEAM_REQ", OldestVersion),
	TypeListAgentTeamConf:            formOf[AgentTeams]("LIST_AGENT_TEAM_CONF", OldestVersion),
	TypeMonitorAgentTeamStartReq:     formOf[AgentTeam]("MONITOR_AGENT_TEAM_START_REQ", OldestVersion),
	TypeMonitorAgentTeamStartConf:    formOf[Monitor]("MONITOR_AGENT_TEAM_START_CONF", OldestVersion),
	TypeMonitorAgentTeamStopReq:      formOf[Monitor]("MONITOR_AGENT_TEAM_STOP_REQ", OldestVersion),
	TypeMonitorAgentTeamStopConf:     formOf[Invoke]("MONITOR_AGENT_TEAM_STOP_CONF", OldestVersion),
	TypeBadCallReq:                   formOf[ConnectionOf]("BAD_CALL_REQ", OldestVersion),
	TypeBadCallConf:                  formOf[Invoke]("BAD_CALL_CONF", OldestVersion),
	TypeSetDeviceAttributesReq:       formOf[SetDeviceAttributes]("SET_DEVICE_ATTRIBUTES_REQ", OldestVersion),
	TypeSetDeviceAttributesConf:      formOf[Invoke]("SET_DEVICE_ATTRIBUTES_CONF", OldestVersion),
	TypeRegisterServiceReq:           formOf[RegisterService]("REGISTER_SERVICE_REQ", OldestVersion),
	TypeRegisterServiceConf:          formOf[RegisteredService]("REGISTER_SERVICE_CONF", OldestVersion),
	TypeUnregisterServiceReq:         formOf[RegisteredService]("UNREGISTER_SERVICE_REQ", OldestVersion),
	TypeUnregisterServiceConf:        formOf[Invoke]("UNREGISTER_SERVICE_CONF", OldestVersion),
	TypeStartRecordingReq:            formOf[StartRecording]("START_RECORDING_REQ", OldestVersion),
	TypeStartRecordingConf:           formOf[Recording]("START_RECORDING_CONF", OldestVersion),
	TypeStopRecordingReq:             formOf[StopRecording]("STOP_RECORDING_REQ", OldestVersion),
	TypeStopRecordingConf:            formOf[Invoke]("STOP_RECORDING_CONF", OldestVersion),
	TypeConfigRequestKeyEvent:        formOf[ConfigRequestKey]("CONFIG_REQUEST_KEY_EVENT", OldestVersion),
	TypeConfigKeyEvent:               formOf[ConfigStatus]("CONFIG_KEY_EVENT", OldestVersion),
	TypeConfigRequestEvent:           formOf[ConfigRequest]("CONFIG_REQUEST_EVENT", OldestVersion),
	TypeConfigEndEvent:               formOf[ConfigStatus]("CONFIG_END_EVENT", OldestVersion),
	TypeCallAttributeChangeEvent:     formOf[CallAttributeChange]("CALL_ATTRIBUTE_CHANGE_EVENT", OldestVersion),
	TypeCallAgentGreetingEvent:       formOf[CallAgentGreeting]("CALL_AGENT_GREETING_EVENT", OldestVersion),
	TypeAgentGreetingControlReq:      formOf[AgentGreetingControl]("AGENT_GREETING_CONTROL_REQ", OldestVersion),
	TypeAgentGreetingControlConf:     formOf[Invoke]("AGENT_GREETING_CONTROL_CONF", OldestVersion),
	TypeStandbyActiveEvent:           formOf[Empty]("STANDBY_ACTIVE_EVENT", 24),
	TypeActiveMaintenanceReq:         formOf[Invoke]("ACTIVE_MAINTENANCE_REQ", 24),
	TypeActiveMaintenanceConf:        formOf[MaintenanceAnswer]("ACTIVE_MAINTENANCE_CONF", 24),
	TypeActiveMaintenanceEvent:       formOf[Maintenance]("ACTIVE_MAINTENANCE_EVENT", 24),
	TypeStoppingRequests:             formOf[Empty]("STOPPING_REQUESTS_TO_THIS_SIDE_IND", 24),
}
