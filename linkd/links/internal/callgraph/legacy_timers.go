package callgraph

import "strings"

// Below levelDecidingEvents, the event of a transfer or of a queue's exit has meetingWait to arrive. A timer
// that runs when the level is raised still fires.

// MergeInto announces that the channels of another bridge are about to enter one.
func (g *Graph) MergeInto(bridge string) {
	g.later(meetingWait, timer{kind: mergeTimer, subject: strings.Clone(bridge)})
}

func (g *Graph) legacyMeetLater(c *Channel) {
	g.later(meetingWait, timer{kind: meetTimer, subject: c.ID})
}

func (g *Graph) legacyAwaitExit(c *Channel) {
	g.later(meetingWait, timer{kind: exitTimer, subject: c.ID})
}
