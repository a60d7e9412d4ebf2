package callgraph

import (
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// maxPickupWait bounds the wait for a pickup. A code that only looks like one sends no event.
const maxPickupWait = 10 * time.Second

const (
	groupPickupCode    = "*8" // the default of Asterisk and FreeSWITCH
	directedPickupCode = "**" // that of FreePBX and FreeSWITCH, before the DN
)

// answerWait returns how long a channel that was answered may be alone before its application is a party.
func (g *Graph) answerWait(c *Channel, peer string) time.Duration {
	if g.isPickup(c.exten, peer) {
		return maxPickupWait
	}
	return meetingWait
}

// isPickup reports whether a phone that was answered at a number is picking a call up. peer is its
// connected line, which Asterisk sets to the caller before it answers a pickup. Other features, such as
// forwarding or an intercom, leave it empty or show what was dialled.
func (g *Graph) isPickup(number, peer string) bool {
	if !strings.HasPrefix(number, "*") {
		return false
	}
	showsCaller := IsNumber(peer) && !strings.Contains(number, peer)
	for i := range number {
		code, dn := number[:i], number[i:]
		if !g.alerts(dn) {
			continue
		}
		if code == groupPickupCode || code == directedPickupCode || showsCaller {
			return true
		}
	}
	return number == groupPickupCode
}

func (g *Graph) alerts(dn string) bool {
	return slices.ContainsFunc(g.byParty[dn], func(c *Call) bool { return c.state(dn) == fsmpb.ConnectionState_ALERTING })
}
