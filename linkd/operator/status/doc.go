// Package status makes the cluster's one verdict from the members' reports and the replicated state.
// linkctl, the web UI, alarms and metrics only present it. It answers four questions:
//
//   - Is every required client served? (attendance.go)
//   - Would the next failure lose events? (survival.go)
//   - Were events lost? (gaps.go)
//   - May the next node restart? (restart.go)
//
// Judge runs the rules that rules.go lists, and conditions.go derives the headline and the health from
// their findings. groups.go lists each consequence below its cause, and sentence.go words an outage. A new
// finding is one row in package finding and one rule. The other exported functions describe parts of the
// state that both the rules and the operator API need.
//
// The package never opens a connection, reads a clock or remembers an earlier status.
package status
