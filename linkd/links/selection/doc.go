// Package selection decides which of a switch's links the leader uses:
//
//   - Choose selects the active link when there is none.
//   - Active.Review keeps the spares open beside it, and starts a changeover or a failback.
//   - Backoff times the attempts to open a link.
//
// It does not choose a follower's standby link: see Layout.Spread in package survival.
//
// Package links supplies the observations and carries out the decisions. This package never waits,
// reads a clock or touches a connection.
package selection
