// Package xsisubs keeps the active link's subscriptions to a BroadWorks: one for each monitored device.
//
//	inherit.go     A new leader lists the subscriptions that earlier leaders have made.
//	subscribe.go   A device adopts the subscription of an earlier leader, or gets a new one.
//	refresh.go     A refresh brings a snapshot, in order with the device's events.
//	audit.go       Subscriptions are renewed, and compared with the server's list.
//	refusals.go    Status reports the packages that the server refuses.
//
// A Source makes the requests, and may use several of the server's subscriptions for one device.
//
// The package never decides what is monitored, reads an event's content, or knows which Source it has.
package xsisubs
