package clients

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
)

// If too much waits for all clients together, the one for which most waits goes, and no
// other: what it leaves is enough.
func TestGreediestIsCutOff(t *testing.T) {
	all := NewBacklog()
	all.most = 1000
	boxes := make([]*outbox, 3)
	push := func(i, octets int) { boxes[i].push(make([]byte, octets), nil, fsm.Position{}) }
	for i := range boxes {
		near, far := pair(t)
		defer near.Close()
		defer far.Close()
		boxes[i] = newOutbox(near, time.Minute, all)
		all.join(boxes[i])
	}
	push(0, 300)
	push(1, 500)
	push(2, 200)
	cut := func() (list []int) {
		for i, o := range boxes {
			select {
			case <-o.overflowed:
				list = append(list, i)
			default:
			}
		}
		return list
	}
	if got := cut(); len(got) != 0 {
		t.Errorf("%v cut off at the limit", got)
	}
	push(2, 1)
	push(1, 5000) // what it gets until it has ended is nobody's burden
	push(0, 200)
	if got := cut(); len(got) != 1 || got[0] != 1 || all.octets.Load() != 701 {
		t.Errorf("%v cut off, %d octets wait for the others", got, all.octets.Load())
	}
	for _, o := range boxes[1:] {
		o.close()
		go o.run()
		<-o.ended
	}
	if got := all.octets.Load(); got != 500 {
		t.Errorf("%d octets wait", got)
	}
	for _, o := range boxes {
		all.leave(o)
	}
	if got := all.octets.Load(); got != 0 || len(all.of) != 0 {
		t.Errorf("%d octets and %d clients are left", got, len(all.of))
	}
}
