// Package edgedisk lets an edge run without its disk, which it shares with its client's logs. An edge never
// votes, so nothing depends on its data.
//
// The choice between disk and memory is made once, before Raft starts. Memory is not the default, because
// each start from it costs two membership changes and a Raft snapshot.
package edgedisk
