// Package sendqueue reads how many of a connection's written bytes TCP has not acknowledged. It never
// reads from the connection or writes to it.
package sendqueue
