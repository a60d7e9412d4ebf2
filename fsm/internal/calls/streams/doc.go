// Package streams relays a switch's own messages, and records what each device's clients have received.
//
// On a relayed switch, each monitor's copy of an event goes unchanged to that device's CSTA clients.
// The call model still applies every copy, for the other protocols and to propose call IDs.
//
//	relay.go    the setting, and the path of a fact
//	binding.go  the clients' call ID for each of the switch's
//	lives.go    when the switch has reused a call ID
//	awaited.go  devices whose monitors have yet to report a call
//	orphans.go  the operations of package tracks, which identifies calls after a gap
//	stream.go   the connections that each device's stream has reported
//	repair.go   events that close a gap
//	precede.go  events that a real one presupposes after a gap
//	request.go  requests and responses
//	legacy_*.go call identity below LevelCallIdentity
//
// The package changes the relayed calls, and the stream fields of devices through callmodel. It never
// reads a message's text. It drops a copy only after a gap, if the stream is already past it.
package streams
