// Package logbook has the last lines of a node's log, for whoever wasn't there, and the
// level of the log, which can be another one than the node's file says for a while.
//
// It never writes a line anywhere, and never outlives the process.
package logbook
