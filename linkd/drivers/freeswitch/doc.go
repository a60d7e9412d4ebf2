// Package freeswitch drives one tenant of a FreeSWITCH through its event socket (package esl).
//
// A tenant is a SIP domain. A node's links to one server share a connection (server.go), and each
// translates its tenant's events into the operations of a graph of channels (model.go, package
// callgraph). Package softswitch provides the standby buffer, the checkpoints and the resync.
//
// The events of a channel can change places, so the translation follows three rules. Any event creates a
// channel and shows its answer or its end. Holds and moves count only in the order of their numbers.
// The end of a bridge is never read: it follows from the next bridge, dial or hang-up.
//
// A request that moves a caller is one command (inline.go), which also tells FreeSWITCH what to do at each
// later hang-up (consultation.go).
//
// Every destination goes through the tenant's dialplan (transfer.go), on the caller's channel (direct.go) or on a
// loopback (loopback.go) that leaves unless it is billed (bowout.go). The driver never sends a dial
// string of a client's, changes the server's configuration, or repeats a request.
package freeswitch
