// Package sites handles partitions: which sites the leader reaches, the start of an island, and the
// import of an island's calls and sign-ons when the partition heals.
//
// It changes the reachability of nodes and the imported parts; starting an island also disconnects
// switches and empties the clients' tables. It never changes the configuration, and never merges two
// versions of a call.
package sites
