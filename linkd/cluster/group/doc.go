// Package group is one replicated group: Raft on a store and a transport, the state
// that its log leads to, the way into that log, and the work of whoever leads. A process
// can have several, each with members, log and leader of its own.
//
// It never opens a port, and never knows how its members find each other or how a dead
// one is found out: package node does.
package group
