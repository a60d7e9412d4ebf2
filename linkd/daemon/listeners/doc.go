// Package listeners holds the ports of a node's listener blocks, and starts and stops their servers.
// A change of the blocks never touches a listener whose settings stay the same.
package listeners
