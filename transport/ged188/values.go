package ged188

// Values of fixed fields. The guide has the whole tables.

// None stands for a call, peripheral, service or skill group that isn't there, and for no idle
// time-out; None16 for a line, a type, a state or a cause.
const (
	None   = 0xFFFFFFFF
	None16 = 0xFFFF
)

// Services that a session asks for and is granted.
const (
	ServiceClientEvents      = 0x1
	ServiceCallDataUpdate    = 0x2
	ServiceClientControl     = 0x4
	ServiceConnectionMonitor = 0x8
	ServiceAllEvents         = 0x10
	ServicePeripheralMonitor = 0x20
	ServiceActiveStandby     = 0x2000000
	Services                 = 0x8278BDFF // all bits that are a service, except ServiceConfigEvents
	ServiceConfigEvents      = 0x40000
)

// Bits of CallMsgMask.
const (
	MaskDelivered = 1 << iota
	MaskQueued
	MaskEstablished
	MaskHeld
	MaskRetrieved
	MaskCleared
	MaskConnectionCleared
	MaskOriginated
	MaskConferenced
	MaskTransferred
	MaskDiverted
	MaskServiceInitiated
	MaskTranslationRoute
	MaskBeginCall
	MaskEndCall
	MaskCallDataUpdate
	MaskFailed
	MaskReachedNetwork
	MaskDequeued
	CallMsgs = 0xFBFFFFFF // all bits that are a message
)

// AgentStates are all bits of AgentStateMask: bit n is AgentState n, but for bits 8 and above,
// where UNKNOWN has none.
const AgentStates = 0x3FFF

// PGStatus bits.
const (
	PGControllerDown    = 0x2
	PGPeripheralOffline = 0x4
)

// System events.
const (
	CentralControllerOffline = 2
	PeripheralOnline         = 3 // Arg1: the peripheral
	PeripheralOffline        = 4
	TextFYI                  = 5
	InstrumentOutOfService   = 10 // Arg1: the peripheral, Text: the instrument
	InstrumentBackInService  = 11
)

// Agent states.
const (
	AgentLogin = iota
	AgentLogout
	AgentNotReady
	AgentAvailable
	AgentTalking
	AgentWorkNotReady
	AgentWorkReady
	AgentBusyOther
	AgentReserved
	AgentUnknown
	AgentHold
)

// Types of calls.
const (
	CallIn      = 6
	CallOut     = 9
	CallInside  = 10
	CallConsult = 12
)

// Types of devices and of connections' names.
const (
	DeviceIdentifier  = 0
	ConnectionStatic  = 0
	ConnectionDynamic = 1 // made for the call
)

// Of a peripheral, a session and a cause.
const (
	SessionActive  = 1
	SessionStandby = 2
	CauseSnapshot  = 61 // the event tells what was so already
)
