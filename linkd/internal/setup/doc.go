// Package setup implements linkd init. It builds one base configuration, from flags and questions or
// from an existing node's file, and derives from it a directory for each node: linkd.hcl and the
// files that it names.
//
// It never replaces a file, starts a node, or connects to a switch without permission.
package setup
