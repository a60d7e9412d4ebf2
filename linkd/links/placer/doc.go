// Package placer decides where a switch is served from: which node leads, and on which links the
// followers stand by.
//
// The leader surveys all members four times a second (term.go), and each reports its links (report.go).
// From the reports it plans the standbys as package survival decides (planner.go), moves leadership as package
// placement decides (moves.go), and reclaims associations (yield.go). A claim that would leave a gap waits for
// the decision on leadership.
//
// The package sees its own node's links only as a snapshot. It never opens, closes or claims one.
package placer
