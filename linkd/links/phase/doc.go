// Package phase is the failover of one connection, as a state machine. It takes a standby connection
// that the leader has selected through its claim to the active link, and from there to its end.
//
// State.Next is the only transition function. It takes an Observation and the time, and returns the
// next state with the actions that lead to it. Package links observes and carries out the actions
// (failover.go). Its DESIGN.md has the diagram, which a test compares with Next.
//
// The package never waits, reads a clock or touches a connection.
package phase
