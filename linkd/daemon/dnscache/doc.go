// Package dnscache dials host names without waiting for DNS. It connects to the addresses that a
// name last had, and looks the name up again in the background, so that the loss of a name server
// does not delay a failover.
//
// It never forgets an address because a lookup failed.
package dnscache
