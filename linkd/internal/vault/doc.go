// Package vault keeps the secret values of relayed events and responses in memory. The Raft log
// holds only a reference to them: the node that received the message, and a number. Other nodes
// fetch the values from that node when one of their clients needs them.
//
// It never writes a value to disk or to a log, and never holds up a link or the Raft log.
package vault
