// Package promise states what Holdline promises, as the checks that the simulator's judges make. Read
// checks.go for the promise, and the table in package sim for its exceptions.
//
// A judge checks strictly. If it finds a deviation, it asks the [Terms] of the episode whether an exception
// allows that one, for its device and at its time.
//
// The package never observes a run, and has no exception of its own.
package promise
