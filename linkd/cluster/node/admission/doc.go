// Package admission decides whether a node may use its data directory. Raft is safe only if every
// voter remembers its votes and its log, so a directory that is empty, damaged, outdated or no longer
// a member must not simply start it.
//
// State.Next is the only transition function. Package node makes the observations and carries out the
// actions (admitter.go). Its DESIGN.md has the diagram, which a test compares with Next.
//
// The package never waits, reads a clock or touches a disk or a connection.
package admission
