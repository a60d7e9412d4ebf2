// Package linkd is the daemon: the one place that knows both the state machine
// and the protocols on the wire. It puts its packages together and starts them;
// docs/architecture.md says what each is for.
//
// It never keeps call state of its own, and never decides what a message of a
// protocol means to a call: that is package fsm.
package linkd
