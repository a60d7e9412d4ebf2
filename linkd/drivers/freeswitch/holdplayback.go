package freeswitch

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
	// stopMusicHook is the phone's command at the end of its bridge, which the playback would outlast.
	stopMusicHook = "api_after_bridge_holdline_moh"
	// releaseHook is the peer's command at the end of its bridge, until it has released the phone.
	releaseHook = "api_after_bridge_holdline_release"
	// featureHook is on the peer, and has the text of beforeFeature.
	featureHook = "holdline_feature"
	// silentChannel has a phone's ID while it plays silence.
	silentChannel = "holdline_silent"

	// silenceRepeats is how often the silence can start. Each retrieval by a peer that also holds breaks it.
	silenceRepeats = 16

	// ownPlayback replaces the variables by which a menu has set how its prompts end. An empty value would
	// replace nothing, so the delimiter is a character that no file name has.
	ownPlayback = "playback_terminators=none,playback_delimiter=^,playback_timeout_sec=0,playback_timeout_sec_cumulative=0"
	// unlogged keeps an application out of the CDR, where it would be the call's last one.
	unlogged = "disable_app_log=true"
)

// runInBridge has a channel run some applications while its bridge is suspended.
//
// execute_extension gives the channel a temporary caller profile without its dialled number, which a transfer or
// a recovery would copy into the CDR. The end of any other execute_extension restores the real profile.
func runInBridge(channel string, scope esl.Word, steps inline, exclusive bool) esl.Command {
	steps = inline{esl.Phrase("execute_extension:none none")}.then(steps...)
	return esl.Run(esl.ID(channel), esl.Phrase("%[%s]%s", scope, steps.argument()), exclusive)
}

// ifHeld is a channel while the music plays, and otherwise no channel.
func (h holdPair) ifHeld(channel string) leg {
	holder := esl.Phrase("${url_encode(%s)}", legOf(h.peer).get(heldBy)) // an error's text once the peer is gone
	return leg{esl.Phrase("${cond(%s == ${url_encode(%s)} ? %s : none)}", holder, esl.ID(h.phone), esl.ID(channel))}
}

// peerState is HELD while the peer holds the phone by its own key.
func (h holdPair) peerState() esl.Word {
	return esl.Phrase("${eval(uuid:%s %s)}", esl.ID(h.peer), esl.Literal(esl.Phrase("${Channel-Call-State}")))
}

// preparations precede the music. They stop that of a peer that holds by its own key, because FreeSWITCH delays
// the peer's resume until that playback has ended, which it cannot during the silence.
func (h holdPair) preparations(p playlist) batch {
	phone, peer := legOf(h.phone), legOf(h.peer)
	return batch{
		p.storeOn(peer),
		peer.store(featureHook, esl.Literal(h.beforeFeature())),
		peer.setHook(releaseHook, h.stopSilence().then(h.unmute())),
		mute(phone),
		phone.setHook(stopMusicHook, batch{h.ifHeld(h.peer).stopPlayback()}),
		phone.store(bridgeEndHook, esl.Phrase("unset "+bridgeEndHook)),
		leg{esl.Phrase("${cond(%s == HELD ? %s : none)}", h.peerState(), phone.id)}.stopPlayback(),
	}
}

// play starts a playback that neither a missing file nor a key can end. It fails at once if the peer has left the
// phone by then. Its argument runs the preparations, which a busy server would take seconds to read as commands.
//
// It is exclusive, because a phone's own retrieval cannot end a playback that another application has interrupted.
func (h holdPair) play(p playlist) esl.Command {
	phone := esl.ID(h.phone)
	output := esl.Phrase("${url_encode(%s)}", h.preparations(p).text())
	scope := esl.Phrase("%["+ownPlayback+","+marksMusic+"=true,"+heldBy+"=%s,"+temporaryMusic+"=%s,holdline_output=%s]", phone, esl.Literal(h.peersMusic()), output)
	format := esl.Phrase("${cond(%s == %s ? file_string : none)}", self().peer().id, phone)
	steps := inline{esl.Phrase("playback:%s%s://%s", scope, format, p.repeated()), h.release().application()}
	return runInBridge(h.peer, esl.Phrase(unlogged), steps, true)
}

// peersMusic is the peer's own hold music during the hold. FreeSWITCH expands it on two occasions: when the peer
// holds by its key, and before it runs a feature code of the phone.
func (h holdPair) peersMusic() esl.Word {
	return esl.Phrase("${eval(${uuid_getvar(%s ${cond(%s == HELD ? hold_music : "+featureHook+")})})}", esl.ID(h.peer), h.peerState())
}

// beforeFeature unmutes the phone until the end of its feature code. It expands to the word silence, so that
// FreeSWITCH queues no music of its own, which would start after the hold and never end.
func (h holdPair) beforeFeature() esl.Word {
	steps := batch{h.unmute(), legOf(h.phone).queue(batch{mute(h.ifHeld(h.phone))})}
	return esl.Phrase("${cond(output-${url_encode(%s)} != none ? silence)}", steps.text())
}

// release follows the music. If the peer holds by its own key, its retrieval ends the silence.
func (h holdPair) release() batch {
	return batch{h.unmute()}.then(h.stopSilence().onlyIf(esl.Phrase("%s != HELD", h.peerState()))...)
}

// mute keeps a phone out of its recording, which a suspended bridge still feeds. uuid_audio would lose the
// dialplan's levels. A channel without any media bug is left alone, because one would end a call whose codec
// FreeSWITCH cannot decode.
func mute(phone leg) esl.Word {
	isTapped := esl.Phrase("${regex(${url_encode(${uuid_buglist(%s)})}%sfunction)}", phone.id, esl.Literal(esl.Phrase("|")))
	return esl.Phrase("${uuid_displace(${cond(%s == true ? %s : none)} start "+endlessSilence+" 0 r)}", isTapped, phone.id)
}

func (h holdPair) unmute() esl.Word {
	return esl.Phrase("${uuid_displace(%s stop "+endlessSilence+")}", esl.ID(h.phone))
}

// stopSilence has the phone's channel break its own silence. A uuid_break could be lost as the silence starts, or
// end the music of a peer that also holds.
func (h holdPair) stopSilence() batch {
	silent := leg{esl.Phrase("${" + silentChannel + "}")}
	return batch{legOf(h.peer).set(esl.Phrase(releaseHook)), legOf(h.phone).queue(batch{silent.stopPlayback()})}
}

// playSilence must follow the start of the music. It plays nothing if the hold has ended by then.
//
// The peer's resume breaks the silence, and then waits for up to 5 s until any application has ended that the
// phone's channel was sent. So an empty one follows each break.
func (h holdPair) playSilence() esl.Command {
	phone, held := esl.ID(h.phone), h.ifHeld(h.phone)
	steps := inline{
		esl.Phrase("playback:${cond(%s == none ? : "+endlessSilence+")}", held.id),
		batch{held.queue(batch{esl.Phrase("none")})}.application(),
	}
	return runInBridge(h.phone, esl.Phrase(ownPlayback+","+unlogged+","+silentChannel+"=%s", phone), slices.Repeat(steps, silenceRepeats), false)
}
