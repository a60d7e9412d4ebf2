package store

import (
	"errors"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// gatedSync completes each probe with the next result.
type gatedSync struct {
	raft.LogStore
	results chan error
}

func (g gatedSync) Sync() error { return <-g.results }

func TestProbeIsWatchedLikeAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results := make(chan error)
		var failure error
		s, err := Open(t.TempDir(), Options{
			Disk:     func(l raft.LogStore) raft.LogStore { return gatedSync{l, results} },
			OnFailed: func(_ string, err error) { failure = err },
		})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		for _, want := range []error{nil, syscall.EIO} {
			time.AfterFunc(time.Second, func() {
				if got := s.Pending(); got != time.Second {
					t.Errorf("Pending is %s a second into the probe", got)
				}
				results <- want
			})
			err := s.Probe()
			if !errors.Is(err, want) || !errors.Is(failure, want) || s.Pending() != 0 {
				t.Errorf("Probe returned %v, OnFailed received %v and Pending is %s; want %v and 0", err, failure, s.Pending(), want)
			}
		}
	})
}
