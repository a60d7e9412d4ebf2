// Package failoverlog builds the history of failovers. Each node summarises its own takeovers from
// their traces. The leader copies all nodes' summaries to the replicated state afterwards, so the history
// also has the takeover of a node that led only for a moment. The gaps come from the state's list.
//
// The package never compares two nodes' clocks, and has no part in a failover.
package failoverlog
