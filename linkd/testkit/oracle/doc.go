// Package oracle compares the events of client monitors with those that the switch sent.
//
// An Oracle checks a relayed switch while it runs: each monitor receives every event, in order,
// element by element. Four differences are allowed. Call IDs and cross references are Holdline's
// own, but one call keeps one ID. A secret value may be empty. The text of a stamp element differs
// between links. A new connection may start with a replay of recent events.
//
// A Judge checks one client whenever no event is in flight, with or without the relay, and also
// across gaps: the order of events, the final state, the identity of calls, and messagesLost. Package promise
// names its checks and those of a Comparison. Both are strict unless their terms have an exception.
//
// A Comparison checks that a failure has changed nothing. It compares the Transcript of any kind of
// client with that of the same kind on a control node, which never fails.
//
// The package never uses Holdline's codecs or call model.
package oracle
