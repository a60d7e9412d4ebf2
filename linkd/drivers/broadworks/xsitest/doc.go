// Package xsitest has the fakes and events that the tests of the BroadWorks driver's packages share.
//
// It never uses a network, and only tests import it.
package xsitest
