package cstalink

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// recordStream returns one record for each read, as TLS does.
type recordStream chan []byte

func (s recordStream) Read(b []byte) (int, error) { return copy(b, <-s), nil }

// Events arrive 10, 20, 30 and 40 ms after a tick.
func TestStandbyReadsOnTicksWhileNothingIsUrgent(t *testing.T) {
	for name, c := range map[string]struct {
		size int
		// at25 happens after 25 ms.
		at25 func(r *tickedReader, request *atomic.Bool)
		want []int64
	}{
		"all that waits is read at the tick": {size: 1, want: []int64{10, 50, 50, 50}},
		"a busy link has no pauses":          {size: tickBytes, want: []int64{10, 20, 30, 40}},
		"a takeover ends the pause": {
			size: 1, at25: func(r *tickedReader, _ *atomic.Bool) { r.enabled.Store(false) }, want: []int64{10, 25, 30, 40},
		},
		"a request ends the pause": {
			size: 1, at25: func(_ *tickedReader, request *atomic.Bool) { request.Store(true) }, want: []int64{10, 25, 30, 40},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var request atomic.Bool
				stream := make(recordStream, len(c.want))
				r := &tickedReader{from: stream, expectsResponse: request.Load, wake: make(chan struct{}, 1)}
				r.enabled.Store(true)
				for i := range c.want {
					time.AfterFunc(time.Duration(i+1)*10*time.Millisecond, func() { stream <- make([]byte, c.size) })
				}
				time.AfterFunc(25*time.Millisecond, func() {
					if c.at25 != nil {
						c.at25(r, &request)
					}
					r.reconsider()
				})
				began := time.Now()
				var got []int64
				for range c.want {
					if _, err := r.Read(make([]byte, 2*tickBytes)); err != nil {
						t.Fatal(err)
					}
					r.deferred = true
					got = append(got, time.Since(began).Milliseconds())
				}
				if !slices.Equal(got, c.want) {
					t.Errorf("read after %v ms, want %v", got, c.want)
				}
			})
		})
	}
}
