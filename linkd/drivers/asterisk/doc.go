// Package asterisk drives one link to an Asterisk through its Manager Interface (package ami).
//
// Every connection receives the same events of the whole PBX. A connection translates them into the
// operations of its graph of channels (model.go, package callgraph), so all connections derive the same
// facts and a hot standby has a copy of each (package softswitch). The graph begins with Asterisk's lists
// (manager.go, load.go) and the active link's checkpoint. Device snapshots are read from it; the lists are
// read again only for a resync.
//
// The tenants of one Asterisk share a connection (server.go). It orders the messages (stream.go) and reads
// the lists (lister.go) for all of them, and each link handles them at its own pace (inbox.go).
//
// A call that Asterisk makes for a client has the intent's number as its first channel's ID
// (makecall.go): a second one with the same ID isn't made while the first lives. Requests of several
// steps are scripts (script.go). Route points (routepoint.go, routing.go), recording and listening
// (overhear.go) rely on docs/deploy/asterisk/holdline.conf, which reports in channel variables.
// The active link bars transfers by external parties (transferrights.go), and mutes listeners and
// recordings that exceed their client's rights (taps.go).
//
// It never chooses a link, decides what is monitored or asked, or repeats a request that may have
// been obeyed. It knows neither what phones do by themselves, such as a conference inside one, nor
// what they are asked to do unless their user does it.
package asterisk
