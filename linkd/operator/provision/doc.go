// Package provision makes the cluster's state what a file says: switches, links, DNs, clients,
// limits and times. It also gives them back as a file.
//
// A change is a plan of the state machine (fsm/internal/admin): whole or not at all, whoever dies
// meanwhile. The leader carries it out in steps that hold up no event.
//
// It never reads a file, and never changes what a file doesn't speak of.
package provision
