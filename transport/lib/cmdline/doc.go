// Package cmdline lets flags follow arguments in the command lines of linkd and linkctl.
//
// It never changes a command line whose flags already come first.
package cmdline
