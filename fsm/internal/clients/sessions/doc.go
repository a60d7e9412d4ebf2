// Package sessions keeps clients' sessions and monitors across reconnections, and dispatches their
// numbered commands.
//
// It changes sessions and monitors. It requests monitors at the switch through callmodel, and hands
// requests and routing to package requests. It never decides what an event means or delivers one:
// each connection reads the feed.
package sessions
