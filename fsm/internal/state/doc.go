// Package state holds the replicated state: tables and their indexes, the feed, deadlines, the state
// hash, Raft snapshots and the feature levels.
//
// Data reads the state. Txn adds records and deadlines to that. A table changes only through its
// Writer, and only the holder of the Store can obtain one.
//
// The package never interprets a fact or a request, and imports no other layer.
package state
