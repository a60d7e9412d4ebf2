package freeswitch

import (
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
)

// Awaited implements esl.Heartbeats.
func (s *server) Awaited() {
	for _, c := range s.tenants() {
		softswitch.SilenceOf(c.link).Probed()
	}
}

// Progressed implements esl.Heartbeats.
func (s *server) Progressed(read time.Time) {
	now := time.Now()
	for _, c := range s.tenants() {
		watch := softswitch.SilenceOf(c.link)
		watch.Responded(now)
		watch.Delivered(read)
	}
}

func (c *Conn) watchSilence() {
	s := c.server
	never := func() bool { return false } // heartbeats do not pass through the inbox
	softswitch.WatchSilence(c.link, softswitch.SharedSocket{
		Conn: s.socket, Instance: silence.Instance{ID: s.client.Core}, Behind: never,
		Retire: s.retire,
	})
}
