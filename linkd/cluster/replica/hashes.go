package replica

import (
	"errors"

	"github.com/holdline/holdline/fsm"
)

// hashesKept is how many state hashes can be compared with other nodes': they take
// them after the same entries, and not all at the same moment.
const hashesKept = 64

// Hash is a hash of the state as the entry at Index left it.
type Hash struct{ Index, Hash uint64 }

// keepHash keeps the hash that was taken after an entry, if there is one. That of a
// snapshot is its sender's.
func (r *Replica) keepHash(index uint64) {
	hash, at := r.machine.Hash()
	if at != index {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.hashes) == hashesKept {
		r.hashes = r.hashes[1:]
	}
	r.hashes = append(r.hashes, Hash{at, hash})
}

// Hash is one that this node took since it started: the last but one if there are two,
// as others may not have come to the last one.
func (r *Replica) Hash() (Hash, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.hashes) == 0 {
		return Hash{}, false
	}
	return r.hashes[max(0, len(r.hashes)-2)], true
}

// HashAfter is the hash that this node took after the entry at index.
func (r *Replica) HashAfter(index uint64) (uint64, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, h := range r.hashes {
		if h.Index == index {
			return h.Hash, true
		}
	}
	return 0, false
}

// Doubt is what speaks against this copy of the state, or nil. While there is a doubt
// no snapshot is taken, so that the node finds the right state on its disk when it
// starts again.
func (r *Replica) Doubt() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.doubt
}

// SetDoubt says what speaks against this copy of the state; nil: nothing any more. Only
// a new start ends the doubt in a node's memory.
func (r *Replica) SetDoubt(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !errors.Is(r.doubt, fsm.ErrSpoilt) {
		r.doubt = err
	}
}

// Spoil plants a fault: from now on entries say another time here than on other nodes.
func (r *Replica) Spoil() { r.spoil = true }
