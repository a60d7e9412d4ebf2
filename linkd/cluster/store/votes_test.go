package store

import (
	"errors"
	"fmt"
	"testing"

	"github.com/hashicorp/raft"
)

// counted counts what is written to the disk, and refuses it if it is full.
type counted struct {
	*raft.InmemStore
	writes int
	full   error
}

func (c *counted) Set(k, v []byte) error {
	c.writes++
	if c.full != nil {
		return c.full
	}
	return c.InmemStore.Set(k, v)
}

func (c *counted) SetUint64(k []byte, v uint64) error {
	c.writes++
	return c.InmemStore.SetUint64(k, v)
}

// castVote is what Raft does for a vote: in a follower and in a candidate.
func castVote(t *testing.T, s raft.StableStore, term uint64, candidate string) {
	t.Helper()
	if err := errors.Join(s.SetUint64([]byte("CurrentTerm"), term), s.SetUint64([]byte("LastVoteTerm"), term), s.Set([]byte("LastVoteCand"), []byte(candidate))); err != nil {
		t.Fatal(err)
	}
}

func voteOf(t *testing.T, s raft.StableStore) string {
	t.Helper()
	term, err1 := s.GetUint64([]byte("CurrentTerm"))
	voted, err2 := s.GetUint64([]byte("LastVoteTerm"))
	candidate, err3 := s.Get([]byte("LastVoteCand"))
	if _, err := found(candidate, errors.Join(err1, err2, err3)); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("term %d, voted in %d for %q", term, voted, candidate)
}

func wantVote(t *testing.T, s raft.StableStore, want string) {
	t.Helper()
	if got := voteOf(t, s); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestVoteIsOneWrite(t *testing.T) {
	disk := &counted{InmemStore: raft.NewInmemStore()}
	s := New(disk, disk, raft.NewInmemSnapshotStore(), Options{})
	castVote(t, s.Stable, 7, "n2")
	if disk.writes != 1 {
		t.Errorf("%d writes for a vote", disk.writes)
	}
	// The process ends: nothing is closed.
	again := New(disk, disk, raft.NewInmemSnapshotStore(), Options{})
	wantVote(t, again.Stable, `term 7, voted in 7 for "n2"`)
	closeStore(t, s)
	closeStore(t, again)
}

// A term that came without a vote is on the disk before an entry of it.
func TestTermIsWrittenBeforeItsEntries(t *testing.T) {
	disk := &counted{InmemStore: raft.NewInmemStore()}
	s := New(disk, disk, raft.NewInmemSnapshotStore(), Options{})
	castVote(t, s.Stable, 7, "n2")
	if err := s.Stable.SetUint64([]byte("CurrentTerm"), 9); err != nil {
		t.Fatal(err)
	}
	for i := range uint64(3) {
		if err := s.Logs.StoreLog(&raft.Log{Index: i + 1, Term: 9}); err != nil {
			t.Fatal(err)
		}
	}
	if disk.writes != 3 {
		t.Errorf("%d writes for a vote, a term, and that there is a log", disk.writes)
	}
	again := New(disk, disk, raft.NewInmemSnapshotStore(), Options{})
	wantVote(t, again.Stable, `term 9, voted in 7 for "n2"`)
	closeStore(t, s)
	closeStore(t, again)
}

// A vote that the disk refused was not cast, however often Raft asks.
func TestVoteThatWasNotWritten(t *testing.T) {
	disk := &counted{InmemStore: raft.NewInmemStore(), full: errFull}
	s := New(disk, disk, raft.NewInmemSnapshotStore(), Options{})
	defer closeStore(t, s)
	if err := s.Stable.SetUint64([]byte("LastVoteTerm"), 7); err != nil {
		t.Fatal(err)
	}
	if err := s.Stable.Set([]byte("LastVoteCand"), []byte("n2")); !errors.Is(err, errFull) {
		t.Errorf("a vote on a full disk: %v", err)
	}
	if _, err := s.Stable.Get([]byte("LastVoteCand")); !errors.Is(err, errFull) {
		t.Errorf("it is remembered as cast: %v", err)
	}
	if err := s.Logs.StoreLog(&raft.Log{Index: 1, Term: 7}); err == nil {
		t.Errorf("an entry of a term that was not written was stored")
	}
}

// A release that knows Raft's own keys only may have run before, and may run again.
func TestVotesOfAnOlderRelease(t *testing.T) {
	dir := t.TempDir()
	older := func(do func(raft.StableStore)) {
		t.Helper()
		s := open(t, dir)
		do(s.bolt)
		if err := (&Store{close: s.close[1:]}).Close(); err != nil {
			t.Fatal(err)
		}
	}
	older(func(s raft.StableStore) { castVote(t, s, 5, "n1") })
	s := open(t, dir)
	wantVote(t, s.Stable, `term 5, voted in 5 for "n1"`)
	castVote(t, s.Stable, 6, "n2")
	closeStore(t, s)
	older(func(s raft.StableStore) {
		wantVote(t, s, `term 6, voted in 6 for "n2"`)
		castVote(t, s, 8, "n3")
	})
	s = open(t, dir)
	defer closeStore(t, s)
	wantVote(t, s.Stable, `term 8, voted in 8 for "n3"`)
}
