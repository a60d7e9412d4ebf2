// Package ciscoserver is the CTI Server that Cisco's applications see: the dialect of package
// clients for GED-188, versions 13 to 25.
//
// A session that asks for events is a monitor of the state, on the client's own device or on
// everything. So a client that opens again, on whichever node, goes on where it was: it hears
// BEGIN_CALL for what is alive, and what it missed.
//
// It never decides what a client hears, or when: that is the same for every protocol.
package ciscoserver
