package esllink

import (
	"slices"

	"github.com/holdline/holdline/linkd/links/internal/graphlink"
	"github.com/holdline/holdline/transport/esl"
)

// uuid_hold makes the phone respond with recvonly. If FreeSWITCH has called that phone, it copies the mode to the
// peer, which then receives no audio. So a request plays music to the peer instead, which suspends their bridge.
// The hold lasts exactly as long as that playback (holdmusic.go), and the phone's own retrieval also ends it.

// holdPair is the phone of a HoldCall or RetrieveCall, and its peer.
type holdPair struct {
	phone, peer string // the IDs of their channels; peer is empty if only uuid_hold can hold the call
	playsMusic  bool   // a request of this phone holds the peer
}

func (r *request) holdPair() (h holdPair, err error) {
	err = r.inPicture(func(p *picture) error {
		c, err := r.phone(p)
		if err != nil {
			return err
		}
		if p.HeldCall(c) != nil {
			return graphlink.ErrIncompatible
		}
		h.phone = c.ID
		// A peer that consults runs att_xfer, whose bridge no playback suspends.
		if peer := p.peer(c); peer != nil && p.HeldCall(peer) == nil && p.HoldsByMusic() {
			h.peer = peer.ID
		}
		return nil
	})
	if err != nil || h.peer == "" {
		return h, err
	}
	phone, err := r.dump(h.phone)
	if err != nil || isHeld(phone) || phone[variable+"bridge_uuid"] != h.peer {
		return holdPair{phone: h.phone}, err
	}
	peer, err := r.dump(h.peer)
	h.playsMusic = holderOf(peer) == h.phone
	return h, err
}

// hold waits for the bridge: the end of a dial resets a channel's hold, which then cannot be retrieved.
func (r *request) hold() error {
	await := r.awaitBridge
	if r.tenant.names.HoldsByMusic() {
		await = r.awaitMedia
	}
	if _, err := await(); err != nil {
		return err
	}
	r.refusal = graphlink.ErrWrongState
	h, err := r.holdPair()
	switch {
	case err != nil:
		return err
	case h.playsMusic:
		return graphlink.ErrWrongState
	case h.peer == "":
		return r.finish(esl.API("uuid_hold %s", esl.ID(h.phone)))
	}
	return r.untilMusic(h, musicStarts, h.play())
}

func (r *request) retrieve() error {
	r.refusal = graphlink.ErrWrongState
	h, err := r.holdPair()
	if err != nil {
		return err
	}
	if !h.playsMusic {
		return r.finish(esl.API("uuid_hold off %s", esl.ID(h.phone)))
	}
	return r.untilMusic(h, musicEnds, esl.API("uuid_break %s", esl.ID(h.peer)))
}

// untilMusic settles a request at an event of its music. It is refused if a party leaves before that.
func (r *request) untilMusic(h holdPair, event esl.Interest, command esl.Command) error {
	return r.until(func(p *picture) bool {
		if !p.Channels[h.phone].InCall() || !p.Channels[h.peer].InCall() {
			return r.Refuse(graphlink.ErrNoConnection)
		}
		return r.last.Name() == event.Name && isHoldMusic(r.last) && holderOf(r.last) == h.phone
	}, command)
}

const (
	// music is on the held channel, and has the phone's music.
	music = "holdline_moh"
	// temporaryMusic takes precedence over a phone's hold_music.
	temporaryMusic = "temp_hold_music"
	// stopMusicHook is the phone's command at the end of its bridge, which the playback would outlast.
	stopMusicHook = "api_after_bridge_holdline_moh"
	// musicRepeats is how often music that ends is played. Silence follows. A playlist has 128 files at most.
	musicRepeats = 60
)

// preparations have no effect without the playback, so they need not be undone.
func (h holdPair) preparations() batch {
	phone, peer := legOf(h.phone), legOf(h.peer)
	source := esl.Phrase("${cond(${url_encode(%s)} == _undef_ ? hold_music : "+temporaryMusic+")}", phone.get(temporaryMusic))
	stillHeld := esl.Phrase("${cond(%s == %s ? %s : none)}", peer.get(heldBy), phone.id, peer.id)
	return batch{
		peer.store(music, esl.Phrase("${eval(${uuid_getvar(%s %s)})}", phone.id, source)),
		phone.setHook(stopMusicHook, batch{esl.Phrase("${uuid_break(%s)}", stillHeld)}),
		phone.store(bridgeEndHook, esl.Phrase("unset "+bridgeEndHook)),
	}
}

// play starts a playback that neither a missing file nor a key can end. It fails at once if the peer has left the
// phone by then. Its argument runs the preparations, which a busy server would take seconds to read as commands.
func (h holdPair) play() esl.Command {
	phone := esl.ID(h.phone)
	output := esl.Phrase("${url_encode(%s)}", h.preparations().text())
	scope := esl.Phrase("%[playback_terminators=none,"+marksMusic+"=true,"+heldBy+"=%s,holdline_output=%s]", phone, output)
	format := esl.Phrase("${cond(%s == %s ? file_string : none)}", self().peer().id, phone)
	files := joinWords(esl.Phrase("!"), slices.Repeat([]esl.Word{esl.Phrase("${" + music + "}")}, musicRepeats))
	return esl.Play(esl.ID(h.peer), esl.Phrase("%s%s://%s!silence_stream://-1", scope, format, files))
}
