package connlimit

import (
	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"
)

// Notices are log lines about hosts. Each host gets one for a reason, and all of them together so
// few that whoever has thousands of addresses doesn't fill the disk.
type Notices struct {
	said *lru.Cache[[2]string, struct{}] // by host and reason
	pace *rate.Limiter
}

// NewNotices remembers so many hosts and reasons.
func NewNotices(most int) *Notices {
	said, _ := lru.New[[2]string, struct{}](most) // fails for sizes below 1 only
	return &Notices{said, rate.NewLimiter(0.1, 20)}
}

// Due tells whether a line about an address is to be written.
func (n *Notices) Due(address, reason string) bool {
	about := [2]string{Host(address), reason}
	if _, known := n.said.Get(about); known || !n.pace.Allow() { // which makes it the newest
		return false
	}
	known, _ := n.said.ContainsOrAdd(about, struct{}{})
	return !known
}
