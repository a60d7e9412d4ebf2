package callgraph

import (
	"slices"
	"strings"
	"time"
)

// Hold takes the start or the end of a hold. line is the number that the holder's phone shows.
func (g *Graph) Hold(c *Channel, held bool, line string) {
	if !c.InCall() {
		return
	}
	if t := (timer{kind: retrieveTimer, subject: c.ID}); g.runs(t) {
		g.cancel(t.kind, "", c.ID)
		g.Hold(c, false, "")
	}
	c.hold, c.ownHold, c.heldPeer = stateIf(held, holdsCall), holdKnown, ""
	if members := g.Bridges[c.Bridge]; held && len(members) == 2 && !c.InRoom() {
		c.heldPeer = members[1-slices.Index(members, c)].ID
	}
	if held && !c.IsConsulting() {
		c.heldLine = strings.Clone(line)
	}
	g.update(c.Call, c.Device, detail{})
}

// retrieveWait is how long a hang-up may follow the end of its channel's hold. One thread fires both.
const retrieveWait = 50 * time.Millisecond

// RetrieveSoon takes the end of a hold from a PBX that also reports one just before the holder's hang-up
// or transfer.
func (g *Graph) RetrieveSoon(c *Channel) {
	if t := (timer{kind: retrieveTimer, subject: c.ID}); c.IsHeld() && !g.runs(t) {
		g.later(retrieveWait, t)
	}
}
