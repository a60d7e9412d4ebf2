// Package daemon assembles a node and runs its life cycle. Read these files first:
//
//   - parts.go lists the node's goroutines and leader duties in the order in which they start.
//   - daemon.go builds the components. Each constructor takes the components that it uses, and no
//     component refers to the daemon.
//   - run.go runs the daemon, and builds a new one after the node has set its data aside.
//   - dataplane.go connects the links and the CTI listeners to a Raft group.
//
// Every other file holds one component or its options. To add a component, construct it in
// daemon.go and list its goroutines and duties in parts.go.
//
// The package never keeps call state, and never decides what a protocol message means for a call:
// package fsm does.
package daemon
