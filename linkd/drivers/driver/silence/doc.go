// Package silence is the rule for a connection on which the switch does not respond.
//
// TCP delivers every event of a switch that was paused or unreachable for some seconds. Silence therefore
// proves no loss, and closing the connection causes one. A [Watch] keeps it until another connection does
// better (wait.go). A request that TCP still retransmits can therefore arrive late, as on a direct link.
//
// The driver reports its probes and their responses, and package links the other connections. This package
// never sends anything.
package silence
