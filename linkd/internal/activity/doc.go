// Package activity records a node's contacts with its clients: open connections, the last request and the
// last rejection. linkctl client list combines the records of all nodes.
//
// It never writes to the Raft log, so a rejected client cannot load the cluster, and a restart empties it.
package activity
