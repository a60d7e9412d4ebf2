// Package sim runs a whole cluster in one process on the virtual time of a
// testing/synctest bubble: three or five real daemons with real data directories, simulated
// switches of each protocol, and model clients. It injects seeded faults and checks safety and
// liveness (DESIGN.md).
//
// A run is a list of episodes. In each, faults strike, alone or overlapping; then all are
// repaired, the cluster must settle, and everything that happened is checked.
//
// Package promise has the checks, and exceptions.go the only table of their exceptions.
//
// It never opens a socket. A seed fixes the faults and the calls. The order of goroutines repeats only
// under the overlay of make simulate.
package sim
