// Package clientleg decides from where a returning client is replayed. It never changes state.
//
// The client leg runs from the feed to a client's monitor. A returning client resumes from the
// position that it confirmed by a response to a probe, however its connection ended. A TCP
// acknowledgement shows only that its host has the bytes: after a failed write, socket libraries
// close the connection unread.
//
// GED-188 has no probe. If its client's node is lost, the acknowledged position has to do, which
// that node has reported with a margin. Below LevelOneReplayRule that holds for every protocol.
package clientleg
