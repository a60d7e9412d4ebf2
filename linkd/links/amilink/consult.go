package amilink

import (
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/linkd/links/internal/graphlink"
	"github.com/holdline/holdline/transport/ami"
)

// A consultation is Asterisk's attended transfer by feature code: one channel holds one call and
// talks in the other. Calls that a phone has on two channels are the phone's to join.

// errNoFeature refuses a request that Asterisk would send to the other party as DTMF.
var errNoFeature = graphlink.ErrIncompatible

func (r *request) consult() error {
	exten, err := r.destination()
	if err != nil || strings.Trim(exten, "0123456789*+") != "" { // it is entered as DTMF
		return errDestination
	}
	c, err := r.connected()
	if err != nil {
		return err
	}
	if err := r.awaitBridge(c); err != nil {
		return err
	}
	var first *callgraph.Call
	var restrict []ami.Action
	if r.InTurn(func() {
		switch first = c.Call; {
		case r.Picture.HeldCall(c) != nil || c.IsHeld() || r.Picture.IsAlone(c):
			err = errWrongState
		case c.IsRestricted() && !r.Picture.trusted(c): // Atxfer would lift the restriction
			err = errNoFeature
		}
		restrict = r.Picture.restrictTransfers(first)
		r.check = r.newTransferCheck(c, exten)
	}); err != nil {
		return err
	}
	if err := r.checkTransfer(r.get); err != nil {
		return err
	}
	switch features, err := r.get(c.ID, "CHANNEL(dtmf_features)"); {
	case err != nil:
		return err
	case !strings.Contains(features, "T"):
		r.log.Warn("consultation refused: the channel may not transfer; give the phone's endpoint set_var = CHANNEL(dtmf_features)=T", "intent", r.Intent)
		return errNoFeature
	}
	keys, err := r.prepareKeys(*r.check)
	if err != nil {
		return err
	}
	if err := r.do(restrict...); err != nil {
		return err
	}
	if set, _ := r.assignments(); len(set) > 0 { // the consultation inherits them from the channel
		defer r.InTurn(func() { r.resetPrivate(c, set, first) })
		if err := r.do(setPrivate(c, set)...); err != nil {
			return err
		}
	}
	return r.until(ami.NewAction("Atxfer", "Channel", c.ID, "Exten", keys, "Context", r.check.context), func() bool {
		switch {
		case c.Call == nil || r.Picture.Channels[c.ID] == nil:
			r.Result = refuse("operation", "invalidConnectionID")
		case c.Call == first:
			return false
		default:
			r.Result.Connection = &fsmpb.SwitchConn{Call: c.Call.Name, Device: c.Device}
		}
		return true
	})
}

// awaitBridge waits while a channel's call has been answered and its parties are still entering
// their bridge. Established is reported at the answer, a moment before a transfer is possible.
func (r *request) awaitBridge(c *callgraph.Channel) error {
	if r.Await(nil, func() bool {
		return c.Call == nil || !r.Picture.IsAlone(c) || c.Call.Find(func(x *callgraph.Channel) bool { return x.HasAnswered() && x.Dialler != nil }) == nil
	}) != nil {
		return errWrongState // nothing has been written
	}
	return nil
}

// consulting finds the channel that talks in the request's active call and holds its held one.
func (r *request) consulting() (c *callgraph.Channel, active, held *callgraph.Call, err error) {
	r.InTurn(func() {
		if c, held, err = r.Consulting(r.Picture.Graph); err == nil {
			active = c.Call
		}
	})
	return c, active, held, err
}

// reconnect ends the active call, which after an AlternateCall is the first one.
func (r *request) reconnect() error {
	c, active, _, err := r.consulting()
	if err != nil {
		return err
	}
	var swapped bool
	r.InTurn(func() { swapped = c.IsSwapped() })
	return r.leaveSide([]*callgraph.Channel{c}, active, swapped)
}

func (r *request) transfer() error {
	c, active, held, err := r.consulting()
	if err != nil {
		return err
	}
	return r.until(ami.NewAction("Hangup", "Channel", c.ID, "Cause", "16"), func() bool { return r.Joined(r.Picture.Graph, active, held) })
}

func (r *request) conference() error {
	c, active, held, err := r.consulting()
	if err != nil {
		return err
	}
	return r.feature(c, "atxferthreeway", r.until, func() bool { return r.Joined(r.Picture.Graph, active, held) })
}

func (r *request) alternate() error {
	c, _, held, err := r.consulting()
	if err != nil {
		return err
	}
	return r.feature(c, "atxferswap", r.until, func() bool { return c.Call == held })
}

// feature enters a code of features.conf on a channel, as its user would. last writes its last digit.
func (r *request) feature(c *callgraph.Channel, name string, last func(ami.Action, func() bool) error, shows func() bool) error {
	code, err := r.get(c.ID, "FEATURE("+name+")")
	if err != nil {
		return err
	}
	if code == "" {
		return errNoFeature
	}
	var keys []ami.Action
	for _, digit := range code {
		keys = append(keys, ami.NewAction("PlayDTMF", "Channel", c.ID, "Digit", string(digit), "Receive", "true"))
	}
	if err := r.do(keys[:len(keys)-1]...); err != nil {
		return err
	}
	return last(keys[len(keys)-1], shows)
}
