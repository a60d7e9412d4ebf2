// Package ivr answers what IVRs and load balancers ask over HTTP before they send a caller or a
// connection somewhere: which node is active, whether a failover is going on, whether a DN or SIP
// URI can take a caller. An IVR port or an agent signs on for its DN by keeping a request open,
// its channel; docs/guides/ivr.md has each with its curl line.
//
// It has a port of its own, and not the health port. That one is for monitoring: it tells whoever
// reaches it and never changes anything. This one is closed unless a file opens it, knows who is
// on the other side, and has room for a connection of each agent that takes none from monitoring.
//
// It never answers yes while its node is cut off, and never keeps a DN in service itself: package
// signon brings that into the log, and package fsm judges it.
package ivr
