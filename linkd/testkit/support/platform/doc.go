// Package platform is the network and the processes on which a drill runs: those of this
// machine, or the simulated ones of package testbed.
//
// It never knows what the processes do.
package platform
