// Package contract is the complete interface between package links and its drivers.
//
// The interfaces of package driver are public, and cannot gain methods. Those of this package extend
// them, and the compiler checks Holdline's own implementations. Other people's implementations pass
// through the adapter (adapter.go), which supplies what they lack.
//
// Other packages never look for an optional method of a connection or a state themselves.
package contract
