package graphlink

import "github.com/holdline/holdline/fsm/fsmpb"

// Below fsm.LevelTrunkJoins, calls have no legs. A dialog is reported once, with its call and its party.

// legacyReportDialogs reads the dialogs of a call that have not been read yet.
func (c *Conn[E, L, P]) legacyReportDialogs(call string) {
	if c.dialogs == nil || c.graph().ReportsLegs() {
		return
	}
	for _, x := range c.graph().ExternalChannels(call) {
		c.dialogs.Expect(x.ID)
	}
}

func (c *Conn[E, L, P]) legacyReportDialog(d *dialog) {
	if x := c.graph().Channels[d.channel]; x.InCall() {
		c.Tell(dialogFact(&fsmpb.SipDialog{Call: x.Call.Name, Party: x.Device, Id: d.id, Outgoing: x.WasDialled()}))
	}
}
