package store

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/transport/lib/iolock"
)

// votes writes a node's vote with one synced write. Raft asks for three, one after the
// other: the term, the term of the vote, and the candidate; the whole cluster waits for
// them when a leader is gone.
//
// Two things must be on the disk, and when:
//
//   - A vote, with its term, before anybody hears of it: else the node could vote
//     twice in one term. The candidate is what Raft writes last, so that all is
//     written then. A candidate asks others before its own vote is written, and counts
//     no answer before that.
//   - A term that came without a vote, before the first change of the log or snapshot in
//     it: else the node could, started again, take entries of an older leader in place of
//     those that it said it has. settle sees to it. Nothing hangs on a term alone: who refused a vote
//     in it, or heard a heartbeat, may forget it.
//
// The record is under a key of its own. Releases that don't know it read Raft's three
// keys: they are written when the store is closed, and count where they are newer.
type votes struct {
	raft.StableStore

	mu      iolock.Mutex
	read    bool
	broken  error // a write failed: what is on the disk isn't known
	ballot  ballot
	settled ballot // as it is on the disk
}

// ballot is what Raft must remember of its terms.
type ballot struct {
	term, voted uint64 // voted is the term of the last vote
	candidate   string // that got it
}

// Raft's keys, and ours.
const (
	keyTerm      = "CurrentTerm"
	keyVoted     = "LastVoteTerm"
	keyCandidate = "LastVoteCand"
	keyBallot    = "Ballot"
)

// change has f change the ballot, and writes it if f says so.
func (v *votes) change(f func(*ballot) (write bool)) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err := cmp.Or(v.broken, v.load()); err != nil {
		return err
	}
	if !f(&v.ballot) || v.ballot == v.settled {
		return nil
	}
	b := binary.BigEndian.AppendUint64(nil, v.ballot.term)
	b = append(binary.BigEndian.AppendUint64(b, v.ballot.voted), v.ballot.candidate...)
	if v.broken = v.StableStore.Set([]byte(keyBallot), b); v.broken == nil {
		v.settled = v.ballot
	}
	return v.broken
}

// settle writes a term that came without a vote.
func (v *votes) settle() error { return v.change(func(*ballot) bool { return true }) }

func (v *votes) load() error {
	if v.read {
		return nil
	}
	old, err := v.older()
	if err != nil {
		return err
	}
	b, err := found(v.StableStore.Get([]byte(keyBallot)))
	if err != nil {
		return err
	}
	switch {
	case len(b) >= 16:
		v.settled = ballot{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:]), string(b[16:])}
	case len(b) > 0:
		return fmt.Errorf("this node's stored vote has an invalid length of %d bytes", len(b))
	}
	v.ballot = v.settled
	v.ballot.term = max(v.ballot.term, old.term)
	if old.voted > v.ballot.voted {
		v.ballot.voted, v.ballot.candidate = old.voted, old.candidate
	}
	v.read = true
	return nil
}

// older reads what a release wrote that knows Raft's keys only.
func (v *votes) older() (b ballot, err error) {
	var candidate []byte
	b.term, err = found(v.StableStore.GetUint64([]byte(keyTerm)))
	if err == nil {
		b.voted, err = found(v.StableStore.GetUint64([]byte(keyVoted)))
	}
	if err == nil {
		candidate, err = found(v.StableStore.Get([]byte(keyCandidate)))
	}
	b.candidate = string(candidate)
	return b, err
}

// found takes a key that isn't there for an empty one: the stores say so by a text.
func found[T any](value T, err error) (T, error) {
	if err != nil && err.Error() == "not found" {
		err = nil
	}
	return value, err
}

// SetUint64 implements raft.StableStore.
func (v *votes) SetUint64(key []byte, n uint64) error {
	switch string(key) {
	case keyTerm:
		return v.change(func(b *ballot) bool { b.term = n; return false })
	case keyVoted:
		return v.change(func(b *ballot) bool { b.voted, b.candidate = n, ""; return false })
	}
	return v.StableStore.SetUint64(key, n)
}

// Set implements raft.StableStore.
func (v *votes) Set(key, value []byte) error {
	if string(key) == keyCandidate {
		return v.change(func(b *ballot) bool { b.candidate = string(value); return true })
	}
	return v.StableStore.Set(key, value)
}

// GetUint64 implements raft.StableStore.
func (v *votes) GetUint64(key []byte) (n uint64, err error) {
	switch string(key) {
	case keyTerm:
		err = v.change(func(b *ballot) bool { n = b.term; return false })
	case keyVoted:
		err = v.change(func(b *ballot) bool { n = b.voted; return false })
	default:
		return v.StableStore.GetUint64(key)
	}
	return n, err
}

// Get implements raft.StableStore.
func (v *votes) Get(key []byte) (value []byte, err error) {
	if string(key) != keyCandidate {
		return v.StableStore.Get(key)
	}
	err = v.change(func(b *ballot) bool {
		if b.candidate != "" {
			value = []byte(b.candidate)
		}
		return false
	})
	return value, err
}

// Close writes Raft's own keys, by which Inspect recognises a directory whose Raft has run.
func (v *votes) Close() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.ballot == (ballot{}) || v.broken != nil {
		return nil
	}
	return errors.Join(
		v.StableStore.SetUint64([]byte(keyTerm), v.ballot.term),
		v.StableStore.SetUint64([]byte(keyVoted), v.ballot.voted),
		v.StableStore.Set([]byte(keyCandidate), []byte(v.ballot.candidate)),
	)
}
