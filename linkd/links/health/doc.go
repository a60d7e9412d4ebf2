// Package health knows whether one connection to a switch is usable.
//
// A [Health] collects the evidence:
//
//   - Probes show whether the path to the switch is alive (probes.go). Package silence decides how long
//     a connection without responses is kept.
//   - The responses to monitors, and exams of a few devices, show whether the switch does its work
//     (examiner.go, exam.go). Until that is decided, the facts that would cause a gap are delayed (delayed.go).
//   - The hot standby's progress and its proof show whether a takeover would lose events.
//   - A warm standby's test monitors show whether a planned move to it would (headroom.go).
//
// It publishes the result as a [Status]. Selection, failback, surveys and operators read nothing else,
// and [Status.Obstacle] is the table of what a connection may be used for.
//
// The package never opens, selects or closes a connection.
package health
