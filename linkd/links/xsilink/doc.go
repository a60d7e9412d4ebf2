// Package xsilink drives one link to a BroadWorks: one XSP, with Xsi-Events and Xsi-Actions (package xsi). It
// subscribes, sends requests, and maps the server's events to facts.
//
// Events come from one of two sources (source.go):
//
//	shared set    All nodes' channels are in one channel set, and the leader's has the first priority. An
//	              event is acknowledged once it is committed. Otherwise the server must send it again, and
//	              the state machine knows it by its ID. See channels.go, inbox.go and order.go.
//	hot standby   Each node has its own set and subscriptions, and acknowledges at once. Package ownset pairs
//	              their events with the Raft log. See standby.go, ownchannel.go and ownfeed.go.
//
// Either way, an event waits for its cause at another user (causes.go). The views then map it to facts, by
// what was last reported of its device. Views and the order of events are replicated (notes.go).
//
// A refresh of a subscription brings a snapshot (refresh.go). doubts.go recognises the failover of an
// Application Server, and callaudit.go finds users and queues whose calls differ from the state. Routing is in
// routing.go and offers.go, and supervision in supervision.go and supervisorfacts.go.
//
// The package never chooses a link, decides what is monitored, or repeats a request that may have been obeyed.
package xsilink
