// Package stored rewords, for display, the texts in the state machine's state and results. They
// are hashed or compared, also with those of earlier releases, so they cannot change at their source.
//
// It never changes the state: call it only on a text that is on its way to a person.
package stored
