// Package liveness decides when a connection requests a response from its client, and when it gives the
// client up. There are three reasons for such a request:
//
//   - A heartbeat follows silence. A client that misses too many is disconnected.
//   - A probe follows unconfirmed events. Its response proves that the client has read them.
//   - A challenge follows another connection's claim to the session. Its response keeps the session.
//
// Each decision sets its own timer, and State.WakeAt returns the earliest. Package clients observes and
// carries out the actions (heartbeat.go).
//
// The package never waits, reads a clock or touches a connection.
package liveness
