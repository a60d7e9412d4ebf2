// Package machine connects the layers and dispatches each command, fact and deadline to its owner.
//
// It is the only package that holds a state.Store and knows every layer. It never changes a table
// itself.
package machine
