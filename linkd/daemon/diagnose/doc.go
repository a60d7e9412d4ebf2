// Package diagnose finds the conditions on one node that need an operator: membership, listeners,
// monitors, disk, memory, certificates and configuration drift. linkctl status and the alarms collect these
// findings from every node, and package status adds those about the whole cluster. The package
// also logs call parties that a resync corrected.
//
// It never changes the node or the cluster.
package diagnose
