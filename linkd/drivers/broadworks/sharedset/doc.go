// Package sharedset is the default source of a BroadWorks link's events: one channel set for the whole cluster.
//
// Every node has a channel in that set, and the leader's has the first priority. An event is acknowledged once it
// is committed. Otherwise the server must send it again, and the state machine recognises it by its ID.
//
//	channels.go        A link keeps its channels open, and takeover.go deletes those of earlier leaders.
//	receive.go         An event arrives. A follower keeps it briefly, and then has it sent on.
//	order.go           The leader puts each subscription's events in order, and passes them to package xsiintake.
//	gaps.go            Missing events are given up, and a restarted count is recognised.
//	responses.go       The event is acknowledged.
//	subscriptions.go   A device has one subscription, or on an old server one for each package (extras.go).
//
// The package never maps an event, and knows nothing of hot standbys.
package sharedset
