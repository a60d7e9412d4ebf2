// Package active makes a switch's active link do what the state wants.
//
// A [Link] runs one connection for one epoch. It sends the clients' requests (requests.go), registers
// routers (routers.go), starts monitors (monitors.go), reports the switch ready (ready.go), resyncs
// (snapshots.go) and finds stuck calls (stuckcalls.go). A [Term] remembers which requests the leader has
// sent, on any of its links.
//
// The package never opens, selects or claims a link, and never sends a request of another term.
package active
