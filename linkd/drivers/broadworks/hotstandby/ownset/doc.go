// Package ownset keeps one node's own subscriptions to a BroadWorks, which make that node a hot standby.
//
// A Set outlives the node's connections and its terms as leader. It always does these three things:
//
//	receive.go   It puts each subscription's events in order, and notices holes.
//	log.go       It pairs them with the events in the Raft log (package pairing), its own included.
//	rounds.go    It runs the rounds that begin a device's cover, and that find differences.
//
// A round uses barriers, which show that a device's earlier events have arrived (barrier.go).
//
// The active link decides what is subscribed, and notes each device's Target in the state. The other
// nodes copy those subscriptions (mirror.go), so they need no rules for user IDs or hot desking. That work and the
// rounds slow down when the server is overloaded (pace.go).
//
// The active link reads the Set through a Feed (feed.go). It receives each device's packages as one stream, which
// continues the Raft log exactly or else has a reported gap.
//
// The package never opens a channel, acknowledges an event or maps one to facts.
package ownset
