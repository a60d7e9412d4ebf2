package freeswitch

import (
	"cmp"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/esl"
)

// uuid_hold makes the phone respond with recvonly. If FreeSWITCH has called that phone, it copies the mode to the
// peer, which then receives no audio. So a request plays music to the peer instead (holdplayback.go), which suspends
// their bridge. The hold lasts exactly as long as that playback (holdmusic.go), and the phone's own retrieval also ends it.
// A hold by the phone's key is in keyhold.go.

// holdPair is the phone of a HoldCall or RetrieveCall, and its peer.
type holdPair struct {
	phone, peer string    // the IDs of their channels; peer is empty if only uuid_hold can hold the call
	playsMusic  bool      // a request of this phone holds the peer
	dump        esl.Event // of the phone
	// isOnItsWay is true in a dial, a queue, a menu or another phone's consultation. The phone's arrival at a party
	// would reset the channel's state but not a uuid_hold, which nothing can end then.
	isOnItsWay bool
}

func (r *request) holdPair() (h holdPair, err error) {
	var peer string
	var isConference, allowsMusic bool
	err = r.withModel(func(p *pbxModel) error {
		c, err := r.phone(p)
		if err != nil {
			return err
		}
		if p.HeldCall(c) != nil {
			return softswitch.ErrIncompatible
		}
		r.pins = pinned(c)
		h.phone, isConference = c.ID, c.InRoom() || len(p.Bridges[c.Bridge]) > 2
		if x := p.peer(c); x != nil {
			// A peer that consults runs att_xfer, whose bridge no playback suspends.
			peer, allowsMusic = x.ID, p.HeldCall(x) == nil
		}
		return nil
	})
	if err != nil {
		return h, err
	}
	phone, err := r.dump(h.phone)
	h.dump = phone
	if err != nil || isConference {
		return h, err
	}
	isBridged := peer != "" && cmp.Or(bypassPeer(phone), phone[variable+"bridge_uuid"]) == peer
	h.isOnItsWay = !isBridged && !runsMailbox(phone)
	if !isBridged || !allowsMusic || isHeld(phone) {
		return h, nil
	}
	dump, err := r.dump(peer)
	h.peer, h.playsMusic = peer, holderOf(dump) == h.phone
	return h, err
}

// hold waits for the bridge, which follows the answer.
func (r *request) hold() error {
	if _, err := r.awaitMedia(); err != nil {
		return err
	}
	r.refusal = softswitch.ErrWrongState
	h, err := r.holdPair()
	switch {
	case err != nil:
		return err
	case h.playsMusic, h.isOnItsWay:
		return softswitch.ErrWrongState
	case h.peer == "":
		return r.finish(esl.API("uuid_hold %s", esl.ID(h.phone)))
	}
	files, err := r.musicOf(h.dump, h.peer)
	if err != nil {
		return err
	}
	if err := r.awaitMusic(h, musicStarts, h.play(files)); err != nil {
		return err
	}
	r.refusal, r.pins = nil, nil // the hold has begun, even if a party has left since
	return r.finish(h.playSilence())
}

func (r *request) retrieve() error {
	r.refusal = softswitch.ErrWrongState
	h, err := r.holdPair()
	if err != nil {
		return err
	}
	byKey, err := r.holdsByKey(h.dump)
	switch {
	case err != nil:
		return err
	case byKey:
		return r.resumeOnPhone(h.phone)
	case !h.playsMusic:
		return r.finish(esl.API("uuid_hold off %s", esl.ID(h.phone)))
	}
	return r.awaitMusic(h, musicEnds, esl.API("uuid_break %s", esl.ID(h.peer)))
}

// awaitMusic writes a command, and waits for an event of the music. It fails if a party leaves before that.
func (r *request) awaitMusic(h holdPair, event esl.Interest, command esl.Command) error {
	var hasLeft bool
	err := r.Await(func() error { return r.write(false, command) }, func() bool {
		hasLeft = !r.Model.Channels[h.phone].InCall() || !r.Model.Channels[h.peer].InCall()
		return hasLeft || r.last.Name() == event.Name && isHoldMusic(r.last) && holderOf(r.last) == h.phone
	})
	if err == nil && hasLeft {
		return softswitch.ErrNoConnection
	}
	return err
}
