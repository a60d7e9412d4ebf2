// Package linkd has the entry points of the linkd command: running a node, recovering a cluster,
// writing configuration files and probing switches. docs/architecture.md describes the packages
// below it.
//
// It never does that work itself. To see how a node is assembled, start at
// internal/daemon/parts.go.
package linkd
