// Package esl is a client of FreeSWITCH's event socket, in inbound mode.
//
// # Commands
//
// The protocol has no escaping, and a command can run programs on the server. A [Command] is therefore
// made only of constants and of values of type [Word], whose constructors check or encode their text.
//
// # Reading
//
// A client that stops reading can block the event socket for all others. A [Client] always reads, so
// its callbacks must not wait.
//
// # Continuity
//
// All connections receive the same events in the same order, but their numbers have holes and step
// back. The server drops events without notice while 100,000 wait for a connection. A [Client] sets
// fences, and closes the connection before it could deliver an event that follows such a loss
// (fence.go).
//
// The package never dials, reconnects, repeats a command or logs, and it keeps no state of calls.
package esl
