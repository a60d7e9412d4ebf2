package clients

import (
	"cmp"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// unformat applies NumberToDial to a command.
func (c *Conn) unformat(ask *fsmpb.ClientCommand) {
	if r := ask.GetRequest(); r != nil {
		r.Destination = c.client.NumberToDial(c.View(), c.l.place.Switch, r.Destination)
	}
	if a := ask.GetRouteAnswer(); a != nil {
		a.Destination = c.client.NumberToDial(c.View(), c.l.place.Switch, a.Destination)
	}
}

// checkNumber applies CheckNumber to a command. A CSTA switch receives its client's text, as on a direct link.
func (c *Conn) checkNumber(ask *fsmpb.ClientCommand) error {
	destination := cmp.Or(ask.GetRequest().GetDestination(), ask.GetRouteAnswer().GetDestination())
	if refusal := c.client.CheckNumber(c.View(), c.l.place.Switch, destination); refusal != nil && c.View().Emulates(c.l.place.Switch) {
		return refusal
	}
	return nil
}

// HasDestinations reports whether the client's destinations are restricted.
func (c *Conn) HasDestinations() bool { return len(c.client.Setup.GetDestinations()) > 0 }
