// Package partition injects a network partition between one node and its peers, for linkd dev and
// the drills. While a file exists, all traffic is dropped silently. It also imitates dead hosts.
//
// It never closes a connection during the partition. Connections that lost data close when it heals.
package partition
