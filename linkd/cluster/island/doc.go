// Package island is what a node goes on with that was cut off from the others: a group with one member, in memory,
// that begins with the state which the node last had; and how its calls get home.
//
// It never decides when a node is cut off, and never speaks to switches or clients: package linkd does.
package island
