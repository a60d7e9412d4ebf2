package csta

// catalogue makes an empty message for each root element.
var catalogue = map[string]func() Message{
	"CSTAErrorCode":                           func() Message { return new(CSTAErrorCode) },
	"StartApplicationSession":                 func() Message { return new(StartApplicationSession) },
	"StartApplicationSessionPosResponse":      func() Message { return new(StartApplicationSessionPosResponse) },
	"StartApplicationSessionNegResponse":      func() Message { return new(StartApplicationSessionNegResponse) },
	"ResetApplicationSessionTimer":            func() Message { return new(ResetApplicationSessionTimer) },
	"ResetApplicationSessionTimerPosResponse": func() Message { return new(ResetApplicationSessionTimerPosResponse) },
	"ResetApplicationSessionTimerNegResponse": func() Message { return new(ResetApplicationSessionTimerNegResponse) },
	"StopApplicationSession":                  func() Message { return new(StopApplicationSession) },
	"StopApplicationSessionPosResponse":       func() Message { return new(StopApplicationSessionPosResponse) },
	"StopApplicationSessionNegResponse":       func() Message { return new(StopApplicationSessionNegResponse) },
	"ApplicationSessionTerminated":            func() Message { return new(ApplicationSessionTerminated) },
	"SystemStatus":                            func() Message { return new(SystemStatus) },
	"SystemStatusResponse":                    func() Message { return new(SystemStatusResponse) },
	"RequestSystemStatus":                     func() Message { return new(RequestSystemStatus) },
	"RequestSystemStatusResponse":             func() Message { return new(RequestSystemStatusResponse) },
	"SystemRegister":                          func() Message { return new(SystemRegister) },
	"SystemRegisterResponse":                  func() Message { return new(SystemRegisterResponse) },
	"SystemRegisterCancel":                    func() Message { return new(SystemRegisterCancel) },
	"SystemRegisterCancelResponse":            func() Message { return new(SystemRegisterCancelResponse) },
	"SystemRegisterAbort":                     func() Message { return new(SystemRegisterAbort) },
	"ChangeSysStatFilter":                     func() Message { return new(ChangeSysStatFilter) },
	"ChangeSysStatFilterResponse":             func() Message { return new(ChangeSysStatFilterResponse) },
	"GetRegistrations":                        func() Message { return new(GetRegistrations) },
	"GetRegistrationsResponse":                func() Message { return new(GetRegistrationsResponse) },
	"RegistrationInfo":                        func() Message { return new(RegistrationInfo) },
	"MonitorStart":                            func() Message { return new(MonitorStart) },
	"MonitorStartResponse":                    func() Message { return new(MonitorStartResponse) },
	"MonitorStop":                             func() Message { return new(MonitorStop) },
	"MonitorStopResponse":                     func() Message { return new(MonitorStopResponse) },
	"ChangeMonitorFilter":                     func() Message { return new(ChangeMonitorFilter) },
	"ChangeMonitorFilterResponse":             func() Message { return new(ChangeMonitorFilterResponse) },
	"GetMonitors":                             func() Message { return new(GetMonitors) },
	"GetMonitorsResponse":                     func() Message { return new(GetMonitorsResponse) },
	"MonitorInfo":                             func() Message { return new(MonitorInfo) },
	"SnapshotDevice":                          func() Message { return new(SnapshotDevice) },
	"SnapshotDeviceResponse":                  func() Message { return new(SnapshotDeviceResponse) },
	"SnapshotDeviceData":                      func() Message { return new(SnapshotDeviceData) },
	"SnapshotCall":                            func() Message { return new(SnapshotCall) },
	"SnapshotCallResponse":                    func() Message { return new(SnapshotCallResponse) },
	"SnapshotCallData":                        func() Message { return new(SnapshotCallData) },
	"MakeCall":                                func() Message { return new(MakeCall) },
	"MakeCallResponse":                        func() Message { return new(MakeCallResponse) },
	"AnswerCall":                              func() Message { return new(AnswerCall) },
	"AnswerCallResponse":                      func() Message { return new(AnswerCallResponse) },
	"DeflectCall":                             func() Message { return new(DeflectCall) },
	"DeflectCallResponse":                     func() Message { return new(DeflectCallResponse) },
	"ClearCall":                               func() Message { return new(ClearCall) },
	"ClearCallResponse":                       func() Message { return new(ClearCallResponse) },
	"ClearConnection":                         func() Message { return new(ClearConnection) },
	"ClearConnectionResponse":                 func() Message { return new(ClearConnectionResponse) },
	"HoldCall":                                func() Message { return new(HoldCall) },
	"HoldCallResponse":                        func() Message { return new(HoldCallResponse) },
	"RetrieveCall":                            func() Message { return new(RetrieveCall) },
	"RetrieveCallResponse":                    func() Message { return new(RetrieveCallResponse) },
	"ConsultationCall":                        func() Message { return new(ConsultationCall) },
	"ConsultationCallResponse":                func() Message { return new(ConsultationCallResponse) },
	"AlternateCall":                           func() Message { return new(AlternateCall) },
	"AlternateCallResponse":                   func() Message { return new(AlternateCallResponse) },
	"ReconnectCall":                           func() Message { return new(ReconnectCall) },
	"ReconnectCallResponse":                   func() Message { return new(ReconnectCallResponse) },
	"GenerateDigits":                          func() Message { return new(GenerateDigits) },
	"GenerateDigitsResponse":                  func() Message { return new(GenerateDigitsResponse) },
	"TransferCall":                            func() Message { return new(TransferCall) },
	"TransferCallResponse":                    func() Message { return new(TransferCallResponse) },
	"ConferenceCall":                          func() Message { return new(ConferenceCall) },
	"ConferenceCallResponse":                  func() Message { return new(ConferenceCallResponse) },
	"SingleStepTransferCall":                  func() Message { return new(SingleStepTransferCall) },
	"SingleStepTransferCallResponse":          func() Message { return new(SingleStepTransferCallResponse) },
	"SingleStepConferenceCall":                func() Message { return new(SingleStepConferenceCall) },
	"SingleStepConferenceCallResponse":        func() Message { return new(SingleStepConferenceCallResponse) },
	"ServiceInitiatedEvent":                   func() Message { return new(ServiceInitiatedEvent) },
	"OriginatedEvent":                         func() Message { return new(OriginatedEvent) },
	"DigitsDialedEvent":                       func() Message { return new(DigitsDialedEvent) },
	"NetworkReachedEvent":                     func() Message { return new(NetworkReachedEvent) },
	"OfferedEvent":                            func() Message { return new(OfferedEvent) },
	"DeliveredEvent":                          func() Message { return new(DeliveredEvent) },
	"EstablishedEvent":                        func() Message { return new(EstablishedEvent) },
	"BridgedEvent":                            func() Message { return new(BridgedEvent) },
	"QueuedEvent":                             func() Message { return new(QueuedEvent) },
	"DivertedEvent":                           func() Message { return new(DivertedEvent) },
	"FailedEvent":                             func() Message { return new(FailedEvent) },
	"HeldEvent":                               func() Message { return new(HeldEvent) },
	"RetrievedEvent":                          func() Message { return new(RetrievedEvent) },
	"TransferedEvent":                         func() Message { return new(TransferedEvent) },
	"ConferencedEvent":                        func() Message { return new(ConferencedEvent) },
	"ConnectionClearedEvent":                  func() Message { return new(ConnectionClearedEvent) },
	"CallClearedEvent":                        func() Message { return new(CallClearedEvent) },
	"CallInformationEvent":                    func() Message { return new(CallInformationEvent) },
	"DigitsGeneratedEvent":                    func() Message { return new(DigitsGeneratedEvent) },
	"RecordEvent":                             func() Message { return new(RecordEvent) },
	"StopEvent":                               func() Message { return new(StopEvent) },
	"SuspendRecordEvent":                      func() Message { return new(SuspendRecordEvent) },
	"SetAgentState":                           func() Message { return new(SetAgentState) },
	"SetAgentStateResponse":                   func() Message { return new(SetAgentStateResponse) },
	"GetAgentState":                           func() Message { return new(GetAgentState) },
	"GetAgentStateResponse":                   func() Message { return new(GetAgentStateResponse) },
	"AgentLoggedOnEvent":                      func() Message { return new(AgentLoggedOnEvent) },
	"AgentLoggedOffEvent":                     func() Message { return new(AgentLoggedOffEvent) },
	"AgentReadyEvent":                         func() Message { return new(AgentReadyEvent) },
	"AgentNotReadyEvent":                      func() Message { return new(AgentNotReadyEvent) },
	"AgentBusyEvent":                          func() Message { return new(AgentBusyEvent) },
	"AgentWorkingAfterCallEvent":              func() Message { return new(AgentWorkingAfterCallEvent) },
	"SetDoNotDisturb":                         func() Message { return new(SetDoNotDisturb) },
	"SetDoNotDisturbResponse":                 func() Message { return new(SetDoNotDisturbResponse) },
	"GetDoNotDisturb":                         func() Message { return new(GetDoNotDisturb) },
	"GetDoNotDisturbResponse":                 func() Message { return new(GetDoNotDisturbResponse) },
	"SetForwarding":                           func() Message { return new(SetForwarding) },
	"SetForwardingResponse":                   func() Message { return new(SetForwardingResponse) },
	"GetForwarding":                           func() Message { return new(GetForwarding) },
	"GetForwardingResponse":                   func() Message { return new(GetForwardingResponse) },
	"DoNotDisturbEvent":                       func() Message { return new(DoNotDisturbEvent) },
	"ForwardingEvent":                         func() Message { return new(ForwardingEvent) },
	"BackInServiceEvent":                      func() Message { return new(BackInServiceEvent) },
	"OutOfServiceEvent":                       func() Message { return new(OutOfServiceEvent) },
	"PartiallyInServiceEvent":                 func() Message { return new(PartiallyInServiceEvent) },
	"RouteRegister":                           func() Message { return new(RouteRegister) },
	"RouteRegisterResponse":                   func() Message { return new(RouteRegisterResponse) },
	"RouteRegisterCancel":                     func() Message { return new(RouteRegisterCancel) },
	"RouteRegisterCancelResponse":             func() Message { return new(RouteRegisterCancelResponse) },
	"RouteRegisterAbort":                      func() Message { return new(RouteRegisterAbort) },
	"RouteRequest":                            func() Message { return new(RouteRequest) },
	"RouteSelect":                             func() Message { return new(RouteSelect) },
	"RouteUsed":                               func() Message { return new(RouteUsed) },
	"ReRoute":                                 func() Message { return new(ReRoute) },
	"RouteReject":                             func() Message { return new(RouteReject) },
	"RouteEnd":                                func() Message { return new(RouteEnd) },
	"Escape":                                  func() Message { return new(Escape) },
	"EscapeResponse":                          func() Message { return new(EscapeResponse) },
	"PrivateEvent":                            func() Message { return new(PrivateEvent) },
}

// New returns an empty message with the given root element; nil if this package has no struct for it.
func New(root string) Message {
	if make := catalogue[root]; make != nil {
		return make()
	}
	return nil
}

func (*CSTAErrorCode) Name() string                      { return "CSTAErrorCode" }
func (*StartApplicationSession) Name() string            { return "StartApplicationSession" }
func (*StartApplicationSessionPosResponse) Name() string { return "StartApplicationSessionPosResponse" }
func (*StartApplicationSessionNegResponse) Name() string { return "StartApplicationSessionNegResponse" }
func (*ResetApplicationSessionTimer) Name() string       { return "ResetApplicationSessionTimer" }
func (*ResetApplicationSessionTimerPosResponse) Name() string {
	return "ResetApplicationSessionTimerPosResponse"
}
func (*ResetApplicationSessionTimerNegResponse) Name() string {
	return "ResetApplicationSessionTimerNegResponse"
}
func (*StopApplicationSession) Name() string            { return "StopApplicationSession" }
func (*StopApplicationSessionPosResponse) Name() string { return "StopApplicationSessionPosResponse" }
func (*StopApplicationSessionNegResponse) Name() string { return "StopApplicationSessionNegResponse" }
func (*ApplicationSessionTerminated) Name() string      { return "ApplicationSessionTerminated" }
func (*SystemStatus) Name() string                      { return "SystemStatus" }
func (*SystemStatusResponse) Name() string              { return "SystemStatusResponse" }
func (*RequestSystemStatus) Name() string               { return "RequestSystemStatus" }
func (*RequestSystemStatusResponse) Name() string       { return "RequestSystemStatusResponse" }
func (*SystemRegister) Name() string                    { return "SystemRegister" }
func (*SystemRegisterResponse) Name() string            { return "SystemRegisterResponse" }
func (*SystemRegisterCancel) Name() string              { return "SystemRegisterCancel" }
func (*SystemRegisterCancelResponse) Name() string      { return "SystemRegisterCancelResponse" }
func (*SystemRegisterAbort) Name() string               { return "SystemRegisterAbort" }
func (*ChangeSysStatFilter) Name() string               { return "ChangeSysStatFilter" }
func (*ChangeSysStatFilterResponse) Name() string       { return "ChangeSysStatFilterResponse" }
func (*GetRegistrations) Name() string                  { return "GetRegistrations" }
func (*GetRegistrationsResponse) Name() string          { return "GetRegistrationsResponse" }
func (*RegistrationInfo) Name() string                  { return "RegistrationInfo" }
func (*MonitorStart) Name() string                      { return "MonitorStart" }
func (*MonitorStartResponse) Name() string              { return "MonitorStartResponse" }
func (*MonitorStop) Name() string                       { return "MonitorStop" }
func (*MonitorStopResponse) Name() string               { return "MonitorStopResponse" }
func (*ChangeMonitorFilter) Name() string               { return "ChangeMonitorFilter" }
func (*ChangeMonitorFilterResponse) Name() string       { return "ChangeMonitorFilterResponse" }
func (*GetMonitors) Name() string                       { return "GetMonitors" }
func (*GetMonitorsResponse) Name() string               { return "GetMonitorsResponse" }
func (*MonitorInfo) Name() string                       { return "MonitorInfo" }
func (*SnapshotDevice) Name() string                    { return "SnapshotDevice" }
func (*SnapshotDeviceResponse) Name() string            { return "SnapshotDeviceResponse" }
func (*SnapshotDeviceData) Name() string                { return "SnapshotDeviceData" }
func (*SnapshotCall) Name() string                      { return "SnapshotCall" }
func (*SnapshotCallResponse) Name() string              { return "SnapshotCallResponse" }
func (*SnapshotCallData) Name() string                  { return "SnapshotCallData" }
func (*MakeCall) Name() string                          { return "MakeCall" }
func (*MakeCallResponse) Name() string                  { return "MakeCallResponse" }
func (*AnswerCall) Name() string                        { return "AnswerCall" }
func (*AnswerCallResponse) Name() string                { return "AnswerCallResponse" }
func (*DeflectCall) Name() string                       { return "DeflectCall" }
func (*DeflectCallResponse) Name() string               { return "DeflectCallResponse" }
func (*ClearCall) Name() string                         { return "ClearCall" }
func (*ClearCallResponse) Name() string                 { return "ClearCallResponse" }
func (*ClearConnection) Name() string                   { return "ClearConnection" }
func (*ClearConnectionResponse) Name() string           { return "ClearConnectionResponse" }
func (*HoldCall) Name() string                          { return "HoldCall" }
func (*HoldCallResponse) Name() string                  { return "HoldCallResponse" }
func (*RetrieveCall) Name() string                      { return "RetrieveCall" }
func (*RetrieveCallResponse) Name() string              { return "RetrieveCallResponse" }
func (*ConsultationCall) Name() string                  { return "ConsultationCall" }
func (*ConsultationCallResponse) Name() string          { return "ConsultationCallResponse" }
func (*AlternateCall) Name() string                     { return "AlternateCall" }
func (*AlternateCallResponse) Name() string             { return "AlternateCallResponse" }
func (*ReconnectCall) Name() string                     { return "ReconnectCall" }
func (*ReconnectCallResponse) Name() string             { return "ReconnectCallResponse" }
func (*GenerateDigits) Name() string                    { return "GenerateDigits" }
func (*GenerateDigitsResponse) Name() string            { return "GenerateDigitsResponse" }
func (*TransferCall) Name() string                      { return "TransferCall" }
func (*TransferCallResponse) Name() string              { return "TransferCallResponse" }
func (*ConferenceCall) Name() string                    { return "ConferenceCall" }
func (*ConferenceCallResponse) Name() string            { return "ConferenceCallResponse" }
func (*SingleStepTransferCall) Name() string            { return "SingleStepTransferCall" }
func (*SingleStepTransferCallResponse) Name() string    { return "SingleStepTransferCallResponse" }
func (*SingleStepConferenceCall) Name() string          { return "SingleStepConferenceCall" }
func (*SingleStepConferenceCallResponse) Name() string  { return "SingleStepConferenceCallResponse" }
func (*ServiceInitiatedEvent) Name() string             { return "ServiceInitiatedEvent" }
func (*OriginatedEvent) Name() string                   { return "OriginatedEvent" }
func (*DigitsDialedEvent) Name() string                 { return "DigitsDialedEvent" }
func (*NetworkReachedEvent) Name() string               { return "NetworkReachedEvent" }
func (*OfferedEvent) Name() string                      { return "OfferedEvent" }
func (*DeliveredEvent) Name() string                    { return "DeliveredEvent" }
func (*EstablishedEvent) Name() string                  { return "EstablishedEvent" }
func (*BridgedEvent) Name() string                      { return "BridgedEvent" }
func (*QueuedEvent) Name() string                       { return "QueuedEvent" }
func (*DivertedEvent) Name() string                     { return "DivertedEvent" }
func (*FailedEvent) Name() string                       { return "FailedEvent" }
func (*HeldEvent) Name() string                         { return "HeldEvent" }
func (*RetrievedEvent) Name() string                    { return "RetrievedEvent" }
func (*TransferedEvent) Name() string                   { return "TransferedEvent" }
func (*ConferencedEvent) Name() string                  { return "ConferencedEvent" }
func (*ConnectionClearedEvent) Name() string            { return "ConnectionClearedEvent" }
func (*CallClearedEvent) Name() string                  { return "CallClearedEvent" }
func (*CallInformationEvent) Name() string              { return "CallInformationEvent" }
func (*DigitsGeneratedEvent) Name() string              { return "DigitsGeneratedEvent" }
func (*RecordEvent) Name() string                       { return "RecordEvent" }
func (*StopEvent) Name() string                         { return "StopEvent" }
func (*SuspendRecordEvent) Name() string                { return "SuspendRecordEvent" }
func (*SetAgentState) Name() string                     { return "SetAgentState" }
func (*SetAgentStateResponse) Name() string             { return "SetAgentStateResponse" }
func (*GetAgentState) Name() string                     { return "GetAgentState" }
func (*GetAgentStateResponse) Name() string             { return "GetAgentStateResponse" }
func (*AgentLoggedOnEvent) Name() string                { return "AgentLoggedOnEvent" }
func (*AgentLoggedOffEvent) Name() string               { return "AgentLoggedOffEvent" }
func (*AgentReadyEvent) Name() string                   { return "AgentReadyEvent" }
func (*AgentNotReadyEvent) Name() string                { return "AgentNotReadyEvent" }
func (*AgentBusyEvent) Name() string                    { return "AgentBusyEvent" }
func (*AgentWorkingAfterCallEvent) Name() string        { return "AgentWorkingAfterCallEvent" }
func (*SetDoNotDisturb) Name() string                   { return "SetDoNotDisturb" }
func (*SetDoNotDisturbResponse) Name() string           { return "SetDoNotDisturbResponse" }
func (*GetDoNotDisturb) Name() string                   { return "GetDoNotDisturb" }
func (*GetDoNotDisturbResponse) Name() string           { return "GetDoNotDisturbResponse" }
func (*SetForwarding) Name() string                     { return "SetForwarding" }
func (*SetForwardingResponse) Name() string             { return "SetForwardingResponse" }
func (*GetForwarding) Name() string                     { return "GetForwarding" }
func (*GetForwardingResponse) Name() string             { return "GetForwardingResponse" }
func (*DoNotDisturbEvent) Name() string                 { return "DoNotDisturbEvent" }
func (*ForwardingEvent) Name() string                   { return "ForwardingEvent" }
func (*BackInServiceEvent) Name() string                { return "BackInServiceEvent" }
func (*OutOfServiceEvent) Name() string                 { return "OutOfServiceEvent" }
func (*PartiallyInServiceEvent) Name() string           { return "PartiallyInServiceEvent" }
func (*RouteRegister) Name() string                     { return "RouteRegister" }
func (*RouteRegisterResponse) Name() string             { return "RouteRegisterResponse" }
func (*RouteRegisterCancel) Name() string               { return "RouteRegisterCancel" }
func (*RouteRegisterCancelResponse) Name() string       { return "RouteRegisterCancelResponse" }
func (*RouteRegisterAbort) Name() string                { return "RouteRegisterAbort" }
func (*RouteRequest) Name() string                      { return "RouteRequest" }
func (*RouteSelect) Name() string                       { return "RouteSelect" }
func (*RouteUsed) Name() string                         { return "RouteUsed" }
func (*ReRoute) Name() string                           { return "ReRoute" }
func (*RouteReject) Name() string                       { return "RouteReject" }
func (*RouteEnd) Name() string                          { return "RouteEnd" }
func (*Escape) Name() string                            { return "Escape" }
func (*EscapeResponse) Name() string                    { return "EscapeResponse" }
func (*PrivateEvent) Name() string                      { return "PrivateEvent" }
