// Package erasure finds the traces of one number's calls in a view of the state, and returns the
// commands that remove them. The commands name places and never the number, so the rules here can
// change without a feature level.
package erasure
