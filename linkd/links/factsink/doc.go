// Package factsink takes one connection's facts to the Raft log.
//
// Before the connection's claim, a [Sink] buffers them. After it, each fact gets the next ordinal of the
// epoch, so that it can safely be proposed again. A connection has a new Sink for each epoch.
//
// The package never decides whether a fact is a copy, or whether the connection works. It asks the
// connection's proof and its examiner.
package factsink
