// Package streams relays a switch's own messages, and records what each device's clients have received.
//
// On a relayed switch, each monitor's copy of an event goes unchanged to that device's CSTA clients.
// The call model still applies every copy, for the other protocols and to propose call IDs.
//
//	relay.go    the setting, and the path of a fact
//	binding.go  the clients' call ID for each of the switch's
//	stream.go   the connections that each device's stream has reported
//	repair.go   events that close a gap
//	precede.go  events that a real one presupposes after a gap
//	request.go  requests and responses
//
// The package changes the relayed calls, and the stream fields of devices through callmodel. It never
// reads a message's text, and never lets the model's verdict drop, duplicate or alter a copy.
package streams
