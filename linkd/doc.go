// Package linkd assembles the daemon and runs its life cycle. It is the only place that joins the
// state machine to the wire protocols, and it has the entry points of the linkd command.
// docs/architecture.md describes the packages below it.
//
// It never keeps call state, and never decides what a protocol message means for a call: package
// fsm does.
package linkd
