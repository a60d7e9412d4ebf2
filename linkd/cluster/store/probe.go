package store

import "time"

// Pending returns the age of the oldest call that is waiting for the disk, or 0 if there is none.
// Raft snapshots do not count.
func (s *Store) Pending() time.Duration { return s.dog.pending() }

// Probe writes and syncs a few bytes, and changes no data. It is watched like any other write, so a
// failure calls OnFailed.
func (s *Store) Probe() error {
	if s.acked == nil {
		return nil
	}
	defer s.dog.begin("Probe")()
	return s.dog.note("Probe", s.acked.rewrite())
}
