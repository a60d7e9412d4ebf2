package asterisk

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// A consulting channel is in two calls, and hanging it up would complete a transfer. So one of its
// calls is ended by other means, and the channel stays in the other.

// bystanders returns the channels of a call's parties that do not consult.
func (p *pbxModel) bystanders(c *callgraph.Call) []*callgraph.Channel {
	return slices.DeleteFunc(slices.Clone(c.Members()), func(x *callgraph.Channel) bool {
		return x.IsWire() || x.IsListener() || p.HeldCall(x) != nil || !c.MayClear(x)
	})
}

// clearsConsulters returns the consulting channels that a ClearCall or ClearConnection takes out of its
// call. The loss of the last other party counts while the channel has alternated to its first call,
// because Asterisk would drop the consulted party too. The caller must hold the event lock.
func (r *request) clearsConsulters() []*callgraph.Channel {
	if !r.clears() || r.First == nil {
		return nil
	}
	of, device := r.Model.Calls[r.First.Call], r.Model.Resolve(r.First.Device)
	others := r.Model.bystanders(of)
	last := len(others) == 1 && of.Shown(others[0].Device) == device
	return slices.DeleteFunc(r.Model.Consulters(of), func(x *callgraph.Channel) bool {
		if x.IsForeign() {
			return true
		}
		return r.Params.Service == fsmpb.Service_CLEAR_CONNECTION && x.Device != device && !(last && x.IsSwapped() && x.Call == of)
	})
}

// clearConsulting is ClearCall and ClearConnection for a call that is one side of a consultation.
func (r *request) clearConsulting() error {
	var consulters []*callgraph.Channel
	var of *callgraph.Call
	if r.WithEventLock(func() { consulters, of = r.clearsConsulters(), r.Model.Calls[r.First.Call] }); len(consulters) == 0 {
		return errWrongState // an earlier request has ended the consultation
	}
	return r.leaveSide(consulters, of, r.Params.Service == fsmpb.Service_CLEAR_CALL)
}

// leaveSide takes consulting channels out of one of their calls. With all, the call ends even if it is
// a conference.
func (r *request) leaveSide(consulters []*callgraph.Channel, of *callgraph.Call, all bool) error {
	var cancelled, swapped, others []*callgraph.Channel
	conference := false
	r.WithEventLock(func() {
		others, conference = r.Model.bystanders(of), len(of.Talking("")) > 2
		for _, c := range consulters {
			if c.ConsultsIn(of) {
				cancelled = append(cancelled, c)
			} else if c.Call == of {
				swapped = append(swapped, c)
			}
		}
		if len(others) == 0 && len(swapped) > 0 { // only a Local channel is left to hang up
			others = slices.DeleteFunc(slices.Clone(r.Model.Bridges[swapped[0].Bridge]), func(x *callgraph.Channel) bool { return !x.IsWire() })
		}
	})
	if len(cancelled) == 0 && (len(others) == 0 || conference && !all) {
		return softswitch.ErrIncompatible // Asterisk cannot take a consulting channel alone out of its first call
	}
	for _, c := range swapped {
		r.verify = func() error { return r.stillConsults(c, c.Call == of) }
		if err := r.feature(c, "atxferswap", r.await, func() bool { return c.Call != of }); err != nil {
			return err
		}
	}
	for _, c := range cancelled {
		r.verify = func() error { return r.stillConsults(c, c.ConsultsIn(of)) }
		cancel := ami.NewAction("CancelAtxfer", "Channel", c.ID)
		if !conference || !all {
			return r.do(cancel) // Asterisk hangs up the consulted party
		}
		if err := r.await(cancel, func() bool { return r.Model.HeldCall(c) == nil }); err != nil {
			return err
		}
	}
	r.verify = nil
	for _, x := range others {
		var stays bool
		if r.WithEventLock(func() { stays = x.Call == of }); !stays {
			continue
		}
		if err := r.do(ami.NewAction("Hangup", "Channel", x.ID, "Cause", "16")); err != nil && !channelGone(err) {
			return err
		}
	}
	return nil
}

// stillConsults is the verify of a feature code, which the other party would receive after the consultation's end.
func (r *request) stillConsults(c *callgraph.Channel, inSameCall bool) error {
	if r.Model.HeldCall(c) == nil || !inSameCall {
		return errWrongState
	}
	return nil
}
