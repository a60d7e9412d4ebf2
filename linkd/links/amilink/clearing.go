package amilink

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// A consulting channel is in two calls, and hanging it up would complete a transfer. So one of its
// calls is ended by other means, and the channel stays in the other.

// consulters returns the consulting channels that talk in a call or hold it.
func (p *picture) consulters(c *call) (list []*channel) {
	if c == nil {
		return nil
	}
	held := slices.ContainsFunc(c.parts, func(x *part) bool { return x.kept && x.state == fsmpb.ConnectionState_HOLD })
	candidates := c.channels
	if held {
		candidates = nil
		for _, x := range p.channels {
			candidates = append(candidates, x)
		}
	}
	for _, x := range candidates {
		if other := p.held(x); other != nil && (other == c || x.call == c) {
			list = append(list, x)
		}
	}
	return sortedByAge(list)
}

// consultsIn reports whether a call is a consulting channel's second one.
func (c *channel) consultsIn(of *call) bool { return (c.call == of) != c.swapped }

// bystanders returns the channels of a call's parties that do not consult.
func (p *picture) bystanders(c *call) []*channel {
	return slices.DeleteFunc(slices.Clone(c.members()), func(x *channel) bool { return x.wire() || x.listens || p.held(x) != nil })
}

// clearsConsulters returns the consulting channels that a ClearCall or ClearConnection takes out of its
// call. The loss of the last other party counts while the channel has alternated to its first call,
// because Asterisk would drop the consulted party too. It must be called in turn.
func (r *request) clearsConsulters() []*channel {
	if !r.clears() || r.First == nil {
		return nil
	}
	of, device := r.picture.calls[r.First.Call], r.picture.resolve(r.First.Device)
	others := r.picture.bystanders(of)
	last := len(others) == 1 && others[0].device == device
	return slices.DeleteFunc(r.picture.consulters(of), func(x *channel) bool {
		return r.Request.Service == fsmpb.Service_CLEAR_CONNECTION && x.device != device && !(last && x.swapped && x.call == of)
	})
}

// clearConsulting is ClearCall and ClearConnection for a call that is one side of a consultation.
func (r *request) clearConsulting() error {
	var consulters []*channel
	var of *call
	if r.InTurn(func() { consulters, of = r.clearsConsulters(), r.picture.calls[r.First.Call] }); len(consulters) == 0 {
		return errWrongState // an earlier request has ended the consultation
	}
	return r.leaveSide(consulters, of, r.Request.Service == fsmpb.Service_CLEAR_CALL)
}

// leaveSide takes consulting channels out of one of their calls. With all, the call ends even if it is
// a conference.
func (r *request) leaveSide(consulters []*channel, of *call, all bool) error {
	var cancelled, swapped, others []*channel
	conference := false
	r.InTurn(func() {
		others, conference = r.picture.bystanders(of), len(of.talking("")) > 2
		for _, c := range consulters {
			if c.consultsIn(of) {
				cancelled = append(cancelled, c)
			} else if c.call == of {
				swapped = append(swapped, c)
			}
		}
		if len(others) == 0 && len(swapped) > 0 { // only a Local channel is left to hang up
			others = slices.DeleteFunc(slices.Clone(r.picture.bridges[swapped[0].bridge]), func(x *channel) bool { return !x.wire() })
		}
	})
	if len(cancelled) == 0 && (len(others) == 0 || conference && !all) {
		return errNoFeature // Asterisk cannot take a consulting channel alone out of its first call
	}
	for _, c := range swapped {
		if err := r.feature(c, "atxferswap", r.await, func() bool { return c.call != of }); err != nil {
			return err
		}
	}
	for _, c := range cancelled {
		cancel := ami.NewAction("CancelAtxfer", "Channel", c.id)
		if !conference || !all {
			return r.do(cancel) // Asterisk hangs up the consulted party
		}
		if err := r.await(cancel, func() bool { return r.picture.held(c) == nil }); err != nil {
			return err
		}
	}
	for _, x := range others {
		if err := r.do(ami.NewAction("Hangup", "Channel", x.id, "Cause", "16")); err != nil && !channelGone(err) {
			return err
		}
	}
	return nil
}
