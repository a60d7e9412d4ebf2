// Package report derives queue figures and searches from a switch's journal, on the node that is
// asked. It never changes the state, and every node gives the same answer.
package report
