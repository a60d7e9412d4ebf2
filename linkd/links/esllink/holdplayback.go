package esllink

import (
	"slices"

	"github.com/holdline/holdline/transport/esl"
)

// The commands of a hold by request. The peer's channel mutes the phone, plays the music, and releases the phone.
// Meanwhile the phone's channel plays silence, because a phone may hang up if it receives no RTP.
//
// The peer's channel undoes everything itself, however the hold ends:
//
//	End of the hold             The release is
//	the music is broken         the application after the music, which no uuid_break removes
//	the peer leaves the bridge  the peer's releaseHook
//	the phone leaves it         that application, because the phone's stopMusicHook breaks the music

const (
	// music is on the held channel, and has the phone's music.
	music = "holdline_moh"
	// temporaryMusic takes precedence over a phone's hold_music.
	temporaryMusic = "temp_hold_music"
	// stopMusicHook is the phone's command at the end of its bridge, which the playback would outlast.
	stopMusicHook = "api_after_bridge_holdline_moh"
	// releaseHook is the peer's command at the end of its bridge, until it has released the phone.
	releaseHook = "api_after_bridge_holdline_release"
	// silentChannel has a phone's ID while it plays silence.
	silentChannel  = "holdline_silent"
	endlessSilence = "silence_stream://-1"

	// musicRepeats is how often music that ends is played. Silence follows. A playlist has 128 files at most.
	musicRepeats = 60
	// silenceRepeats is how often the silence can start. Each retrieval by a peer that also holds breaks it.
	silenceRepeats = 16

	// ownPlayback replaces the variables by which a menu has set how its prompts end. An empty value would
	// replace nothing, so the delimiter is a character that no file name has.
	ownPlayback = "playback_terminators=none,playback_delimiter=^,playback_timeout_sec=0,playback_timeout_sec_cumulative=0"
	// unlogged keeps an application out of the CDR, where it would be the call's last one.
	unlogged = "disable_app_log=true"
)

// preparations precede the music.
func (h holdPair) preparations() batch {
	phone, peer := legOf(h.phone), legOf(h.peer)
	source := esl.Phrase("${cond(${url_encode(%s)} == _undef_ ? hold_music : "+temporaryMusic+")}", phone.get(temporaryMusic))
	stillHeld := esl.Phrase("${cond(%s == %s ? %s : none)}", peer.get(heldBy), phone.id, peer.id)
	return batch{
		peer.store(music, esl.Phrase("${eval(${uuid_getvar(%s %s)})}", phone.id, source)),
		peer.setHook(releaseHook, h.stopSilence().then(h.unmute())),
		h.mute(),
		phone.setHook(stopMusicHook, batch{esl.Phrase("${uuid_break(%s)}", stillHeld)}),
		phone.store(bridgeEndHook, esl.Phrase("unset "+bridgeEndHook)),
	}
}

// play starts a playback that neither a missing file nor a key can end. It fails at once if the peer has left the
// phone by then. Its argument runs the preparations, which a busy server would take seconds to read as commands.
//
// It is exclusive, because a phone's own retrieval cannot end a playback that another application has interrupted.
func (h holdPair) play() esl.Command {
	phone := esl.ID(h.phone)
	output := esl.Phrase("${url_encode(%s)}", h.preparations().text())
	scope := esl.Phrase("%["+ownPlayback+","+marksMusic+"=true,"+heldBy+"=%s,holdline_output=%s]", phone, output)
	format := esl.Phrase("${cond(%s == %s ? file_string : none)}", self().peer().id, phone)
	files := joinWords(esl.Phrase("!"), slices.Repeat([]esl.Word{esl.Phrase("${" + music + "}")}, musicRepeats))
	steps := inline{esl.Phrase("playback:%s%s://%s!"+endlessSilence, scope, format, files), h.release().application()}
	return esl.Run(esl.ID(h.peer), esl.Phrase("%["+unlogged+"]%s", steps.argument()), true)
}

// release follows the music. If the peer holds by its own key, the phone plays that hold's music, and the peer's
// retrieval ends it together with the silence.
func (h holdPair) release() batch {
	state := esl.Phrase("${eval(uuid:%s %s)}", esl.ID(h.peer), esl.Literal(esl.Phrase("${Channel-Call-State}")))
	return batch{h.unmute()}.then(h.stopSilence().onlyIf(esl.Phrase("%s != HELD", state))...)
}

// mute keeps the phone out of its recording, which a suspended bridge still feeds. uuid_audio would lose the
// dialplan's levels. A channel without any media bug is left alone, because one would end a call whose codec
// FreeSWITCH cannot decode.
func (h holdPair) mute() esl.Word {
	phone := esl.ID(h.phone)
	isTapped := esl.Phrase("${regex(${url_encode(${uuid_buglist(%s)})}%sfunction)}", phone, esl.Literal(esl.Phrase("|")))
	return esl.Phrase("${uuid_displace(${cond(%s == true ? %s : none)} start "+endlessSilence+" 0 r)}", isTapped, phone)
}

func (h holdPair) unmute() esl.Word {
	return esl.Phrase("${uuid_displace(%s stop "+endlessSilence+")}", esl.ID(h.phone))
}

// stopSilence has the phone's channel break its own silence. A uuid_break could be lost as the silence starts, or
// end the music of a peer that also holds.
func (h holdPair) stopSilence() batch {
	stop := esl.Literal(esl.Phrase("eval::%[" + unlogged + "]${uuid_break(${" + silentChannel + "})}"))
	return batch{legOf(h.peer).set(esl.Phrase(releaseHook)), esl.Phrase("${uuid_broadcast(%s %s aleg)}", esl.ID(h.phone), stop)}
}

// playSilence must follow the start of the music. It plays nothing if the hold has ended by then.
func (h holdPair) playSilence() esl.Command {
	phone := esl.ID(h.phone)
	scope := esl.Phrase("%["+ownPlayback+","+unlogged+","+silentChannel+"=%s]", phone)
	holder := esl.Phrase("${url_encode(%s)}", legOf(h.peer).get(heldBy)) // an error's text once the peer is gone
	step := esl.Phrase("playback:${cond(%s != ${url_encode(%s)} ? : "+endlessSilence+")}", holder, phone)
	return esl.Run(phone, esl.Phrase("%s%s", scope, slices.Repeat(inline{step}, silenceRepeats).argument()), false)
}
