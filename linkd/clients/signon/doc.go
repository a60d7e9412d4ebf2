// Package signon brings into the log who is signed on for a DN through this node: phones that
// registered, agents whose channel is open. What comes within a moment goes together, so that
// thousands of refreshes are a few entries.
//
// It never judges whether somebody may sign on, and never says what that does to a DN: package
// fsm does.
package signon
