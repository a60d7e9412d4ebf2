// Package standbyproof determines whether a connection can replace the active link without a gap,
// and which of its events the Raft log lacks.
//
// Each connection has a Continuity. Its implementation depends on what the switch offers:
//
//	anchors     CSTA        Events have no IDs. Probes find an event at which the connection and
//	                        the Raft log agree, and the later ones are paired by count.
//	eventIDs    softswitch  Every connection receives every event, with the same ID. One event that
//	                        was received here and committed by the active link proves an overlap.
//	ownCopies   BroadWorks  With hot_standby, each node has its own subscriptions. The driver pairs
//	                        their events with the Raft log's.
//	redelivery  BroadWorks  The switch resends an event until it is acknowledged, which follows its
//	                        commit. Any connection continues any other.
//
// A Continuity collects evidence while its connection stands by. Open turns the evidence into the
// first facts of the new epoch, and into a gap wherever it proves nothing. Afterwards Judge
// recognises the late copies of events that the previous link has committed.
//
// The package never opens a connection, chooses a link or proposes a fact.
package standbyproof
