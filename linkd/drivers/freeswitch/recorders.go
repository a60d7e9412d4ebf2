package freeswitch

import "github.com/holdline/holdline/transport/esl"

// followsTransfer marks a channel whose recordings move to its peer at a transfer.
const followsTransfer = "recording_follow_transfer"

// recorders maps a channel to the phone whose recordings follow it. Of all commands, only uuid_transfer with
// -bleg moves them. It is used for no other channel, because without a bridge it transfers the phone.
type recorders map[leg]leg

// recordedBy returns the recorders among the dumps of some phones.
func recordedBy(phones ...esl.Event) recorders {
	all := make(recorders)
	for _, dump := range phones {
		if peer := dump[variable+"bridge_to"]; peer != "" && dump[variable+followsTransfer] != "" {
			all[legOf(peer)] = legOf(dump[channelID])
		}
	}
	return all
}

// run is leg.run with the recordings.
func (r recorders) run(l leg, s inline) esl.Word {
	if phone, ok := r[l]; ok {
		l.id = esl.Phrase("%s -bleg", phone.id)
	}
	return l.run(s)
}
