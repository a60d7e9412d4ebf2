// Package xsilink drives one link to a BroadWorks: one XSP, spoken to by
// Xsi-Events and Xsi-Actions (package xsi). It keeps the event channels open,
// subscribes, asks, and turns what BroadWorks says into facts.
//
// All nodes' channels are in one channel set, whose name comes from what is
// replicated: whoever leads inherits the subscriptions. A node that stands by
// holds a channel of a lower priority, so that the set is never empty and events
// have a place to go when the leader dies. What comes there is kept for a moment,
// in case that this node leads next; else it is sent on to the next channel of the
// set. The leader opens one of the first priority, and ends those of the first
// priority that leaders before it left.
//
// An event is answered with 200 once its facts took effect, and with 500 once it is
// known that they never will here: then BroadWorks delivers it again, and the state
// machine knows it by its ID.
//
// A connection is a link to the server, and what uses it: channels, on which events come;
// the inbox, which puts them in order (order.go, causes.go) and answers them; views, which know what was last told
// of each device and turn events into facts; subscriptions, whose refreshes bring snapshots;
// and clients' requests. Views and the order of events are replicated (notes.go). doubts.go
// recognises the failover of an Application Server, and callaudit.go finds users and queues whose
// calls differ from the state. Routing is in routing.go and offers.go, supervision in
// supervision.go and supervisorfacts.go.
//
// It never answers an event before it is committed, chooses a link, decides what is
// monitored or asked, reads the state, or repeats a request that may have been
// obeyed.
package xsilink
