// Package setup implements linkd init and linkd edit. Run builds one base configuration, from flags
// and questions or from an existing node's file, and derives from it a directory for each node:
// linkd.hcl and the files that it names. Each proxy gets a directory with haproxy.cfg.
//
// It never starts a node, or connects to a switch without permission. Only Edit changes an existing file.
package setup
