package ged188

// Fixed parts of the configuration handshake. These messages have no InvokeID.

// ConfigRequestKey asks for the keys that identify the server's current configuration.
type ConfigRequestKey struct{ PeripheralID uint32 }

// ConfigRequest asks for the kinds of configuration in its mask.
type ConfigRequest struct{ ConfigInformation, PeripheralID uint32 }

// ConfigStatus is the fixed part of CONFIG_KEY_EVENT and CONFIG_END_EVENT.
type ConfigStatus struct{ Status uint32 }

// Values of ConfigStatus.
const (
	ConfigSuccess = 0
	ConfigEmpty   = 4 // CONFIG_END_EVENT only: the server has no configuration data
)
