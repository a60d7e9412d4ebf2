// Package anchor determines which events of a standby's connection the Raft log already has.
//
// CSTA events carry no sequence number. A Buffer therefore anchors each device: it finds a point
// at which its connection and the Raft log are at the same event, and from there pairs the n-th
// event of each. The unpaired remainder is either the backlog that a claim commits, or the copies
// that are still to be skipped. A device without an anchor has a gap.
//
// A round of three probes finds anchors. Each probe is sent after the response to the one before:
//
//	standby's link   A ─────────────── B
//	active link            L                 its response is a Probe fact in the Raft log
//
// The switch responded to L after A and before B, which bounds the offset between the two
// sequences; for a device that was silent meanwhile, it fixes the offset. Comparing the events
// eliminates the other candidates.
//
// The proof assumes that the switch sends a device's events in the same order to all its monitors.
// A round also assumes that no response overtakes an earlier event, which is false while a monitor
// lags. An anchor from rounds is therefore provisional: rounds go on until they have agreed for
// longer than a monitor is assumed to lag, or until an event that occurs only once is found in
// both sequences. Two rounds that are further apart than the lag also bound the offset (lagbounds.go).
//
// The same pairing shows the events that the active link omits, which Omissions records.
//
// The package never sends a probe or starts a timer itself.
package anchor
