// Package linkd has no code. Its folders hold the parts of the linkd command, and its tests check
// the rules of the whole tree. docs/architecture.md describes the folders and their order.
//
// To see how a node is assembled, start at daemon/parts.go.
package linkd
