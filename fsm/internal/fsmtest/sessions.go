package fsmtest

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Come has a connection open a session, and gives the client that is attached to it.
func (r *Stand) Come(o *fsmpb.OpenSession) *Client {
	r.T.Helper()
	id := r.Open(o)
	s, _ := r.M.View().Session(id)
	if s.GetNonce() != o.Attach.Nonce || s.Attachment == 0 {
		r.T.Fatalf("connection %s opened %v", o.Attach.Nonce, s)
	}
	return &Client{R: r, Session: s.Id, Attachment: s.Attachment}
}

// Held has a connection find all sessions of its name held. It may ask again.
func (r *Stand) Held(o *fsmpb.OpenSession) {
	r.T.Helper()
	res := r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: o}}, "operation", state.SessionHeld)
	if !res.Err.Held() || res.ID == 0 || res.ID > r.Index {
		r.T.Fatalf("refused with %v", res)
	}
	o.Since = res.ID
}

func (c *Client) Answers() {
	c.R.T.Helper()
	c.R.Ok(&fsmpb.Command{Kind: &fsmpb.Command_SessionProgress{SessionProgress: &fsmpb.SessionProgress{
		Items: []*fsmpb.SessionProgress_Item{{Session: c.Session, Attachment: c.Attachment, Answered: true}}}}})
}

func (c *Client) Leaves() {
	c.R.T.Helper()
	c.R.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: c.Session, Attachment: c.Attachment}}})
}

func (c *Client) Attached() bool {
	s, _ := c.R.M.View().Session(c.Session)
	return s.GetAttachment() == c.Attachment
}

// Resumes claims the monitor on 1000 and gives where its replay begins.
func (c *Client) Resumes() fsm.Position {
	c.R.T.Helper()
	c.R.Take()
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	m := c.R.Replies()[0].GetMonitor()
	if !m.GetResumed() {
		c.R.T.Errorf("session %d had no monitor to claim", c.Session)
	}
	return fsm.PositionOf(m.GetResumeFrom())
}

func (r *Stand) Happens() {
	r.In(func(t *machine.Layers) { t.Txn.Emit(&fsmpb.Record{Switch: "pbx"}) })
}

func UnwatchedOf(r *Stand) (ids []string) {
	for d := range r.M.View().Unwatched("pbx") {
		ids = append(ids, d.Id)
	}
	return ids
}

func AliasOf(id, alias string) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx",
		Devices: []*fsmpb.DeviceSetup{{Id: id, Aliases: []string{alias}}}}}}
}

// ReportsGap starts a monitor that is confirmed at once, and reports whether messagesLost follows.
func (c *Client) ReportsGap(m *fsmpb.StartMonitor) bool {
	c.R.T.Helper()
	c.R.Take()
	c.Start(m)
	return c.R.Replies()[0].GetMonitor().GapLost
}
