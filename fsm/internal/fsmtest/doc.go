// Package fsmtest drives a machine in the tests of fsm and its layers.
//
// Rig applies events and device snapshots written as text. Stand applies commands, and checks after
// each entry that the state survives a Raft snapshot. History generates random logs.
//
// Programs never import it.
package fsmtest
