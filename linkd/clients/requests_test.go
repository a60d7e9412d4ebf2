package clients

import (
	"slices"
	"testing"
	"time"
)

// A count that is too high would in time reject all of a client's requests.
func TestRequestCountsAsWorkUntilItsOnlyResponse(t *testing.T) {
	var q requests
	start := time.Unix(1000, 0)
	for i := range uint32(4) {
		q.enqueue(Command{Invoke: i, Work: true, submitted: start.Add(time.Duration(i) * time.Second)})
	}
	for ordinal := range uint64(3) {
		q.await(ordinal, q.dequeue().Request)
	}
	var responded []uint32
	respond := func(r Request) { responded = append(responded, r.Invoke) }
	reply := func(ordinal uint64) {
		if r, ok := q.take(ordinal); ok {
			respond(r)
		}
	}
	expect := func(after string, want ...uint32) {
		if !slices.Equal(responded, want) || q.work != 4-len(want) {
			t.Errorf("after %s: responded to %v with %d left, want %v", after, responded, q.work, want)
		}
	}
	reply(1)
	expect("a reply", 1)
	q.expire(start.Add(5*time.Second), 5*time.Second, func(_ uint64, r Request) { respond(r) })
	reply(0)
	expect("a timeout and its late reply", 1, 0)
	q.clearQueue(respond)
	reply(2)
	expect("the rest", 1, 0, 3, 2)
}
