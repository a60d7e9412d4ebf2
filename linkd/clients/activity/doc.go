// Package activity records a node's contacts with its clients: open connections, the last request, the last
// rejection, and the services used during a trial. linkctl combines the records of all nodes.
//
// It never writes to the Raft log, so a rejected client cannot load the cluster, and a restart empties it.
package activity
