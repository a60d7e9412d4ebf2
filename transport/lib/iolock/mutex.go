package iolock

import "sync"

// Mutex is a mutual exclusion lock whose waiters block on a channel, in order of arrival. The zero
// value is unlocked. It must not be copied after its first use.
type Mutex struct {
	once sync.Once
	held chan struct{} // one slot
}

func (m *Mutex) slot() chan struct{} {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	return m.held
}

// Lock waits until the mutex is free, and takes it.
func (m *Mutex) Lock() { m.slot() <- struct{}{} }

// Unlock frees the mutex. It panics if the mutex is not locked.
func (m *Mutex) Unlock() {
	select {
	case <-m.slot():
	default:
		panic("iolock: unlock of an unlocked mutex")
	}
}
