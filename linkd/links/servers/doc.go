// Package servers makes one connection of the connections to a switch's separate servers, so that the switch
// keeps one claim, one epoch and one sequence of facts.
//
//	conn.go       the composite connection
//	members.go    takes connections in and out, and finds two addresses of one server
//	join.go       takes one server from standby to its resync
//	facts.go      qualifies a server's IDs
//	requests.go   chooses the server of a request
//	agents.go     sends agent requests to all servers, and repeats them for one that returns
//
// No fact depends on the order of two servers' events: the state machine
// combines their views. The package never opens a connection.
package servers
