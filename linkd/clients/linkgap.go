package clients

import "github.com/holdline/holdline/fsm"

// A gap between two links is recorded at the claim, before the resync. The client receives
// messagesLost when the switch is served again, so that its snapshots find the repaired state, or
// before any other status that may make it leave. A client that was away finds the record in its replay.

// linkGap is the last such gap that concerns a client.
type linkGap struct {
	at   fsm.Position
	owed bool // the client has not received messagesLost for it
}

func isLinkGap(r *fsm.Record) bool {
	return r.GetStatus().GetStatus() == fsm.StatusMessagesLost && r.GetStatus().Device == ""
}

func (c *Conn) noteLinkGap(at fsm.Position) {
	if c.linkGap.at.Before(at) && len(c.Session.monitors.byXref) > 0 {
		c.linkGap = linkGap{at, true}
	}
}

// findLinkGaps looks for gaps in the part of the feed that is replayed.
func (c *Conn) findLinkGaps(feed *fsm.Feed, from, to fsm.Position) {
	if at, _ := c.l.d.Gaps.of(feed, subjectOf{sw: c.l.place.Switch, linkGaps: true}, from, to); len(at) > 0 {
		c.noteLinkGap(at[len(at)-1])
	}
}

// reportLinkGap sends the messagesLost that is owed, if it is due and no replay is running.
func (c *Conn) reportLinkGap(due bool) {
	if c.linkGap.owed && due && c.gap == nil {
		c.linkGap.owed = false
		c.messagesLost("no link to the switch received all events")
	}
}
