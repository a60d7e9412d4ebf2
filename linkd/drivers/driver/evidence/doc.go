// Package evidence decides whether a standby's events are copies of the active link's, and counts the results
// for operators. A standby's proof and linkd probe both use it, so that the probe foretells the proof.
//
// It never decides which events are committed.
package evidence
