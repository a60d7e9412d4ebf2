package callgraph

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// AddressTo notes that the dialplan handles a channel's call for an extension or its mailbox. It ignores
// a name that is no phone's DN. c may be nil.
func (g *Graph) AddressTo(c *Channel, name string) {
	if !c.InCall() || c.isAway() {
		return
	}
	if dn := g.DN(name); dn != "" && g.Kind(dn) == fsmpb.DeviceKind_STATION {
		c.addressee = Address(dn)
	}
}

// Voicemail reports that a mailbox has answered. The DN that the call was for becomes a former party of
// its record, even if it never rang. CSTA clients get no event.
func (g *Graph) Voicemail(c *Channel) {
	g.proceed(c)
	if c.isAway() {
		return
	}
	if via := g.via(c.Call, c.Device); via != "" || g.follow(c.Call) {
		g.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
			Type: fsmpb.EventType_CALL_INFORMATION, Via: via, Subject: &fsmpb.SwitchConn{Call: c.Call.Name, Device: c.Call.Shown(c.Device)}, Voicemail: true,
		}}})
	}
	if dn := c.addressee; dn != "" && c.Call.Part(dn) == nil && !slices.Contains(c.Call.left, dn) {
		g.supplement(c.Call, fsmpb.EventType_CALL_INFORMATION, dn, detail{})
	}
}

// mailboxWait is how long a script may take to find that its mailbox is off.
const mailboxWait = 2 * time.Second

// AwaitMailbox takes the start of a script that ends at once if its mailbox is off.
func (g *Graph) AwaitMailbox(c *Channel) {
	g.proceed(c)
	g.later(mailboxWait, timer{kind: mailboxTimer, subject: c.ID})
}

// DecideMailbox ends the wait of AwaitMailbox, if there is one.
func (g *Graph) DecideMailbox(c *Channel, hasAnswered bool) {
	if !g.runs(timer{kind: mailboxTimer, subject: c.ID}) {
		return
	}
	g.cancel(mailboxTimer, "", c.ID)
	if hasAnswered && c.InCall() {
		g.Voicemail(c)
	}
}
