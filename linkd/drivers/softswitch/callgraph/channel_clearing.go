package callgraph

// clearing is a channel's way to its hang-up. hangup.go and recovery.go have the operations.
type clearing struct {
	life       lifeState
	request    int // the place of its hangup request among those of its call, from 1; 0 if it made none
	connection connectionState
	presence   presence
}

type lifeState uint8

const (
	alive     lifeState = iota
	hangingUp           // its end was requested, or its dialplan has ended
)

type connectionState uint8

const (
	reported connectionState = iota // its connection follows from the other roles
	released                        // its connection was cleared ahead of its hang-up
)

type presence uint8

const (
	onPBX   presence = iota
	dormant          // the PBX has restarted, and may still bring the channel back
)

// IsHangingUp reports whether the channel's hang-up is about to follow.
func (c *clearing) IsHangingUp() bool { return c.life == hangingUp }

// requestHangup takes a hangup request that follows the one at a place. Only a channel's first counts.
func (c *clearing) requestHangup(after int) {
	c.life = hangingUp
	if c.request == 0 {
		c.request = after + 1
	}
}

// hungUpBefore reports whether the channel has requested its hang-up, and before any request of another.
func (c *clearing) hungUpBefore(other *clearing) bool {
	return c.request != 0 && (other.request == 0 || c.request < other.request)
}
