// Package access decides which operator may ask a node for what, and for how much at once, and has
// the log keep what operators do.
//
// Whoever reaches the node's socket on its own host may do all: the file's mode decides that.
// From elsewhere a token says who it is, over TLS, and the token's role what he may do. Other
// nodes hand on what they were asked, and have looked themselves.
//
// It knows the API's methods by their names, and never what they do.
package access
