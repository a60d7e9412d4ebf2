// Package attachment is the life of a session on one connection, as a state machine.
//
// A session is replicated, and outlives its connections. An attachment is one connection's hold on it. The
// Raft log numbers each attachment, and rejects the commands of all but a session's latest.
//
// State.Next is the only transition function. Package clients observes and carries out the actions
// (attach.go). Its DESIGN.md has the diagram, which a test compares with Next.
//
// The package never waits, reads a clock or touches a connection.
package attachment
