// Package config reads a node's configuration file (HCL) into typed, checked
// values.
//
// Struct tags are the one place where a setting's name, range and default are written
// down (package setting): here for what is the node's or the cluster's, in package clients
// for listeners, in package links for every switch's links, in a driver's package for its
// protocol's. Every error is one
// line, file:line:column: what is wrong and what is allowed; all errors of a file are
// reported at once.
//
// The package reads one file. It reads the files named there only on request, as in Check and Password.
// The package never knows whether a setting is in force in the
// cluster: switches, links, DNs, limits and timers of a file only seed an empty
// cluster.
package config
