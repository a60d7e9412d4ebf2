// Package commands measures the CPU time of linkctl's commands and the JSON API's routes, on one node
// with the call centre of package scale. A path is one such command or request, or a start of the node.
package commands
