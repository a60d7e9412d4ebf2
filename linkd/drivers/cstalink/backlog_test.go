package cstalink

import (
	"testing"
	"time"
)

// A response that waits behind events is not lost. Taking it for that would add a resync to the overload.
func TestBacklogIsNoSilence(t *testing.T) {
	telling(t, func(f *fake, c *Conn, s *sink) {
		probe := f.expect(askStatus)
		s.block = make(chan struct{})
		f.event(dndOn)
		time.Sleep(7 * time.Second)
		close(s.block)
		f.say(probe, normalNow)
		want(t, s.told(), dndFact)
	})
}
