// Package pairing determines which events of a node's own BroadWorks subscriptions the Raft log already has.
//
// Two subscriptions to one user receive equal events under different IDs and numbers. Content alone
// identifies nothing, because events repeat. A Device therefore pairs by position: among the events with one
// checksum, the n-th that it receives is the n-th that is committed. The unpaired rest is either the backlog
// that a claim commits, or the copies that the server still owes this node. Events with different checksums
// may arrive in any order, as those of two packages or of two calls at a route point do.
//
// Positions need a common start, which a round provides. A barrier is a refresh of the user's subscriptions,
// whose snapshots follow all earlier events:
//
//	this node     Begin ──────────────────── barrier ── Finish
//	active link           barrier ── Logged
//
// Suppose that no event with some checksum arrives between Begin and Finish. Every such event that this node
// has received is older than the active link's barrier, so it is committed before Logged. Every one that is
// committed before Logged is older than this node's barrier, so no copy of it can still arrive. Both sides are
// therefore at the same position at Logged. A checksum that does arrive stays in doubt until a later round.
// One round covers an idle user, and two usually cover a busy queue.
//
// A round also verifies the checksums that are not in doubt: an event that is still unpaired after both barriers
// is a difference between the subscriptions. No rule depends on time.
//
// Settings, such as do not disturb, are weaker. Their subscriptions have no snapshot, so they rely on the
// barriers of the user's others. A round discards their unpaired events, and reports no difference.
//
// The package never does I/O or reads a clock.
package pairing
