// Package recovery repairs a cluster's membership after data loss. Recover restarts a cluster from
// one node after a permanent quorum loss. Rejoin and Discard have one node set its data aside and
// join again with an empty data directory. Package node queries the other nodes and writes the
// Raft log entries of a recovery (node.Node.Survey and Recover).
//
// It never deletes data, and never changes a cluster that is known to have a quorum.
package recovery
