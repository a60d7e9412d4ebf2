// Package alarms tells people, unasked, what needs them: a finding that lasts is raised, and
// cleared when it has been away for long enough, once for the whole cluster.
//
// What is raised, and what was told of it, stands in the replicated state; the leader's duty
// looks, changes it, and tells the syslog server. A message that a leader was about to send
// when it died is sent by the next one: perhaps twice, never not at all. A node that hears no
// leader says so itself. The leader also records past failovers beside the alarms.
//
// It never judges (package status does), and never holds up anything else: while the syslog
// server is away, what it would have been told waits in the state.
package alarms
