// Package iolock has a mutex that may be held while its holder waits for the network, a channel or
// a timer. Virtual time (testing/synctest) stands still while a goroutine waits for a sync.Mutex or a
// sync.Once, so such a holder would wait for ever. It never spins, so it does not suit short sections.
package iolock
