package asterisk

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// GenerateDigits plays its tones directly to the parties that the phone's keys would reach. If Asterisk received
// them from the phone's channel, a # or *2 would start a transfer.

const (
	digitKeys  = "0123456789*#ABCD"
	maxDigits  = 128
	pauseKey   = ','
	digitPause = 500 * time.Millisecond
	// digitGap separates two tones. A receiver needs 40 ms to tell a repeated digit from a long one.
	digitGap = 60 * time.Millisecond
)

// playDTMF returns the action that sends a key to a channel's party. With receive, it seems to come from that party.
func playDTMF(c *callgraph.Channel, key rune, receive bool) ami.Action {
	return ami.NewAction("PlayDTMF", "Channel", c.ID, "Digit", string(key), "Receive", strconv.FormatBool(receive))
}

// generateDigits continues beyond the request's deadline, because the far end cannot use a part of a number.
func (r *request) generateDigits() error {
	keys := strings.ToUpper(string(r.Secret.Digits))
	if keys == "" || len(keys) > maxDigits || strings.Trim(keys, digitKeys+string(pauseKey)) != "" {
		return softswitch.Refused("operation", "invalidParameterValue", "the digits must be 1 to 128 of 0 to 9, *, #, A to D and commas")
	}
	if err := r.BeforeWrite(); err != nil {
		return err
	}
	wait := digitGap // the last tone of an earlier request may just have ended
	for _, key := range keys {
		if key == pauseKey {
			wait += digitPause
			continue
		}
		select {
		case <-time.After(wait):
		case <-r.Done():
			return driver.ErrTimeout
		}
		if err := r.sendKey(key); err != nil {
			return err
		}
		wait = digitGap
	}
	return nil
}

// sendKey finds the connection again for each key, because its channel can enter another call at any time.
func (r *request) sendKey(key rune) (err error) {
	var tones []ami.Action
	r.WithEventLock(func() { tones, err = r.tonesOf(key) })
	for _, a := range tones {
		r.Prolong()
		if err := r.write(a); err != nil {
			return err
		}
	}
	return err
}

// tonesOf returns the actions for one key of the request's connection. The caller must hold the event lock.
func (r *request) tonesOf(key rune) ([]ami.Action, error) {
	at := r.Channels(r.Model.Graph)
	switch {
	case len(at) == 0:
		return nil, errNoConnection
	case at[0].Device != r.Model.Resolve(r.First.Device): // a queue or a menu, whose far end is its caller
		return []ami.Action{playDTMF(at[0], key, false)}, nil
	case !at[0].Talks() || at[0].IsHeld():
		return nil, errWrongState
	case at[0].IsListener(): // keys control ChanSpy
		return nil, softswitch.ErrIncompatible.Because("a listener cannot send digits")
	}
	return r.Model.carryKey(at[0], key, nil), nil
}

// carryKey follows a key that Asterisk has read from a channel, through bridges and Local pairs. passed has the
// channels that it has already entered by.
func (p *pbxModel) carryKey(from *callgraph.Channel, key rune, passed []*callgraph.Channel) (tones []ami.Action) {
	peers := p.peersOf(from)
	if len(peers) == 0 { // an application reads it: a menu, a mailbox, a conference room or a Dial with early media
		return []ami.Action{playDTMF(from, key, true)}
	}
	passed = append(passed, from)
	for _, x := range peers {
		switch {
		case x.Pair == nil:
			tones = append(tones, playDTMF(x, key, false))
		case !slices.Contains(passed, x.Pair):
			tones = append(tones, p.carryKey(x.Pair, key, passed)...)
		}
	}
	return tones
}

// peersOf returns the channels to which a bridge passes a channel's keys, or is about to.
func (p *pbxModel) peersOf(c *callgraph.Channel) []*callgraph.Channel {
	switch {
	case c.InRoom():
		return nil
	case !p.IsAlone(c):
		return slices.DeleteFunc(slices.Clone(p.Bridges[c.Bridge]), func(x *callgraph.Channel) bool { return x == c })
	}
	return slices.DeleteFunc(slices.Clone(c.Call.Members()), func(x *callgraph.Channel) bool { return x.Dialler != c || !x.HasAnswered() })
}
