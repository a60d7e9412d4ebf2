// Package amilink drives one link to an Asterisk, by its Manager Interface (package ami).
//
// The interface tells everything of the whole PBX to every connection, in the same words. So a
// connection draws one picture of it (picture.go): channels (channel.go) that bridges, Local pairs
// and those who ring join to calls (call.go, dial.go, join.go, hangup.go), queues and their members
// (agent.go), all under their DNs (names.go). What
// changes there is told as facts. The picture begins with Asterisk's lists and is then a function
// of the stream alone, its time included, so that all connections tell the same and a hot standby
// has a copy of each fact. A snapshot of a device is read off it; Asterisk is asked for its lists
// again only if somebody wants to know whether the picture is right (look.go, load.go,
// reconcile.go, combine.go). The lists hold less than the events did, so the active link replicates its
// picture, and a connection that starts later takes it from there (checkpoint.go, notes.go, revision.go).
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
package amilink
