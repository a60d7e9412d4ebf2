// Package appevent turns the journal into the JSON that applications receive, on a stream or by
// webhook. It applies a viewer's DNs and hides withheld numbers.
//
// It never decides what happened in a call, and never sends anything.
package appevent
