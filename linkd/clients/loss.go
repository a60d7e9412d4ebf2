package clients

import (
	"time"

	"github.com/holdline/holdline/fsm"
)

// Reasons for messagesLost.
const (
	lostUnconfirmed = "the client had not confirmed its last events"
	lostWithNode    = "the client may not have read its last events when its node was lost"
	lostBeyondFeed  = "the feed no longer has the missed events"
	lostNoReplay    = `the listener has resume = "snapshot"`
)

// messagesLost reports to the client that events may be missing, as soon as the ledger allows it. The
// switch's link had no gap, so the loss goes into the alarm history.
func (c *Conn) messagesLost(reason string) {
	c.Session.joinProgress()
	if r := c.Session.reports; r != nil {
		r.lost(reason)
	}
	c.ledger.OweLoss(reason)
	c.reportLoss()
}

// replayUnproven reports that a replay may be incomplete. After the loss of its node, a client without probes
// has seldom missed anything, so that report is only a precaution, and raises no alarm.
func (c *Conn) replayUnproven() {
	s, _ := c.View().Session(c.Session.ID)
	switch {
	case !s.GetFollowsNodeLoss():
		c.messagesLost(lostUnconfirmed)
	case !c.ledger.OwesLoss():
		c.ledger.OweLoss(lostWithNode)
		c.reportLoss()
	}
}

// reportLoss sends the messagesLost that is owed, if it is due. The switch's present status follows.
func (c *Conn) reportLoss() {
	if !c.ledger.LossReady() { // the usual case needs no clock
		return
	}
	reason, due := c.ledger.TakeLoss(time.Now())
	if !due {
		return
	}
	if reason != lostWithNode {
		c.Count.lost.Inc()
	}
	c.Log.Warn("messagesLost sent to a client", "client", c.client.Name, "session", c.Session.ID, "reason", reason)
	c.TellStatus(fsm.StatusMessagesLost)
}
