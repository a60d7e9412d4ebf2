// Package survival determines which losses the cluster would survive, and plans the followers' standby links.
//
// Layout.After takes the members, sites,
// links and proved standbys, and returns the outcome of one loss: whether a quorum remains, and how
// many devices of each switch would have a gap. Everything else is a question to that function:
//
//   - Assess lists the loss of each node, link and site, for status, the web UI and metrics.
//   - Shortfall finds a loss that only a present fault keeps the cluster from surviving, for the alarm.
//   - Spread chooses the link on which each follower stands by.
//   - Uncovered and Successors say whether a node could take over, for a start, a stop and a switchover.
//
// A node counts by its work: one that responds but does not store the Raft log has no vote and covers
// nothing. One that is only slow counts, and the sentence for status names the loss that it would delay.
//
// Assess also counts the clients that a loss would leave without a listener, and the successors without
// a working password. Neither affects the standbys, or the wait before a stop or a switchover.
//
// A link that names no site may be at any. The loss of a site is then judged by its worst case: it
// takes one such link of each switch with it, but never a switch's last link.
//
// The package never opens a connection or reads a clock.
package survival
