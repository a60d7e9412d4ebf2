// Package host is what a daemon takes from the machine that it runs on: the network, the
// clock, the disk and the end of its process. The cluster simulator supplies its own.
//
// It never changes what a daemon does with them.
package host
