// Package gaps keeps each switch's list of the periods in which its events may have been lost.
//
// It changes that list, and the marks by which it counts each device once. It never decides that events
// are missing, and never emits a record: the call model and the links do both.
package gaps
