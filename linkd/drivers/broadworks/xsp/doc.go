// Package xsp is a connection to one XSP of a BroadWorks.
//
// A Conn has the HTTP client and the queue of requests, and ends itself when its XSP is of no use:
//
//	requests.go   Requests wait for their turn, and for the end of a back-off.
//	channel.go    A Channel brings events, and acks.go sends their acknowledgements.
//	password.go   A rejected password suspends all requests, so that the account is not locked.
//	refusal.go    The XSP responds, but has lost its Application Server.
//	silence.go    The XSP sends nothing, while another one responds.
//
// The package never decides what is subscribed, which channels are open, or what an event means.
package xsp
