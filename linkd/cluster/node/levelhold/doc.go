// Package levelhold lets an operator delay the end of an upgrade.
//
// The cluster raises its feature level to the lowest that its nodes offer. A voter with a hold offers less
// than it supports. The hold is an environment variable, because the previous version must still accept the
// configuration file and the data directory.
//
// It never lowers the level of a cluster.
package levelhold
