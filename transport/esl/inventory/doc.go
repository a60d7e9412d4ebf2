// Package inventory finds a FreeSWITCH tenant's phones and queues in the server's lists.
//
// It never controls a call or changes the server's configuration.
package inventory
