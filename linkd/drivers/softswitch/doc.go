// Package softswitch is the protocol-neutral part of a link to a softswitch that sends the same events of
// its whole PBX to every connection.
//
// A driver supplies a [PBX], which reads lists and sets barriers, and a [Model], which translates events
// into the operations of package callgraph. A [Conn] does the rest:
//
//	look.go        loads the model from the lists, and compares the two for a resync
//	standby.go     numbers facts by their event, and keeps them until the Raft log has them
//	checkpoint.go  replicates the model, so that a new connection continues from it
//	revision.go    makes standbys follow a correction by the lists
//	servers.go     reads the SIP Call-IDs that link the calls of separate servers
//	timers.go      sets a barrier when a timer of the model is due
//	task.go        runs requests of several steps, in order for each call
//
// It never parses a wire protocol, and never repeats a request.
package softswitch
