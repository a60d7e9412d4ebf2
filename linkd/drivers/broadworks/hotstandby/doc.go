// Package hotstandby is the source of a BroadWorks link's events with the setting hot_standby.
//
// Each node has its own application, channel set and subscriptions, and acknowledges every event at once. Package
// ownset orders those events and pairs them with the Raft log. This package connects it to the server and the link:
//
//	standby.go        A node's standby outlives its connections, which offer it their paths (path.go).
//	channel.go        Its one channel takes the best path, and server.go sends its requests there.
//	source.go         A claimed connection reads the standby's feed, and items.go passes that to package xsiintake.
//	subscriptions.go  The active link sees a user's subscriptions as one. They come first at a limit (eviction.go, limits.go).
//	targets.go        It notes them for the other nodes, and deletes those that no node uses (applications.go).
//	changeover.go     A connection of the shared set prepares its node's standby while the setting is turned on.
//
// A connection opened with the setting has a Source. One opened without it has a Changeover.
//
// The package never maps an event, or opens a channel in the shared set.
package hotstandby
