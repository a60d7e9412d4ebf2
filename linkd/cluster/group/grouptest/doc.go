// Package grouptest is a group without Raft, for tests of what stands on one: what a member
// puts into the log counts on all members at once, or as much later as the test says.
// Proposers and states are the real ones. A PBX is such a group with a switch behind it, and
// Pipes are how clients reach a listener on it.
//
// It never elects anybody and never loses an entry: tests of that use package node.
package grouptest
