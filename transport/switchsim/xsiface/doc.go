// Package xsiface is the Xsi face of the simulated switch: Xsi-Events and Xsi-Actions over HTTP, as BroadWorks has them, and
// the judge of what clients send.
//
// Each device is a user, "1000@pbx.example", queues and route points are virtual users, and all of them are in one group. A
// user's part in a call, a half, has an ID of its own; the tracking ID is the session's. The switch's application servers
// are two, and each user is at one of them; its XSPs are the HTTP servers that clients connect to, and a channel lives at
// one of them. Events are delivered until they are answered: the next channel of the set is tried after a 500, after a
// silence of AckTimeout, and when a channel dies.
//
// It never looks at the model's calls to tell of an event: those may be further on already. It shares no code with the
// client's codec.
//
// # Where the interface leaves open what happens
//
// An event that no channel takes is kept for Hold and tried again each second; a channel whose stream breaks is gone at
// once; a set outlives its channels; a second set of the same application and user takes the first one's subscriptions
// along; a subscription's numbers start again after a failover; error codes but those of a vanished set or subscription are
// made up. Application controllers belong to their user's channels, whatever their ID. What Xsi has no word for isn't told:
// offered and bridged calls, digits, call data. HTTP contacts, JSON, voice mail and parking are refused in order.
//
// # Where to look
//
//	events.go, merge.go, queue.go   what a user is told of an event
//	supervision.go                  the same for a supervisor's call
//	write.go                        how it is spelt
//	subscription.go                 who is told
//	channel.go, message.go          how it gets there
//	request.go, routes.go           what clients ask for; actions.go and its neighbours carry it out
package xsiface
