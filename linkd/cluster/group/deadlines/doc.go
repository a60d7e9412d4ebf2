// Package deadlines is the leader's watch over the deadlines in the replicated
// state: when some have passed by log time it proposes so, all in one entry. Apply
// decides whether each is unchanged and due.
//
// It never keeps a deadline of its own. It reports a stall of the commits, which must not cost a client its session.
package deadlines
