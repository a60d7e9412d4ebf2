// Package contracttest has the fake state of the drivers' tests.
//
// It never stands for an earlier release: a test of an older feature level overrides Level.
package contracttest
