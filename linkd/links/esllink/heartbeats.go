package esllink

import (
	"time"

	"github.com/holdline/holdline/linkd/links/internal/graphlink"
	"github.com/holdline/holdline/linkd/links/internal/health/silence"
)

// Awaited implements esl.Heartbeats.
func (s *server) Awaited() {
	for _, c := range s.tenants() {
		graphlink.SilenceOf(c.link).Probed()
	}
}

// Progressed implements esl.Heartbeats.
func (s *server) Progressed(read time.Time) {
	now := time.Now()
	for _, c := range s.tenants() {
		watch := graphlink.SilenceOf(c.link)
		watch.Responded(now)
		watch.Delivered(read)
	}
}

func (c *Conn) watchSilence() {
	s := c.server
	never := func() bool { return false } // heartbeats do not pass through the inbox
	graphlink.WatchSilence(c.link, graphlink.SharedSocket{
		Socket: silence.Socket{Conn: s.socket, Instance: silence.Instance{ID: s.client.Core}, Behind: never, Sharers: s.watches},
		Retire: s.retire,
		Reset:  s.client.Close,
	})
}

// watches is silence.Socket.Sharers.
func (s *server) watches() (all []*silence.Watch) {
	for _, c := range s.tenants() {
		all = append(all, graphlink.SilenceOf(c.link))
	}
	return all
}
