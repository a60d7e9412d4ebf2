package freeswitch

import (
	"strconv"

	"github.com/holdline/holdline/transport/esl"
)

// A consultation has three channels: the phone, the caller, and a loopback that dials the target. The phone
// is bridged to one of the others, and the third hears music. Each request leaves instructions for every
// hang-up on these channels, so a consultation needs neither a leader nor any state in the driver:
//
//	Hang-up of            FreeSWITCH then
//	the phone             bridges the other two, and calls the phone back if the target does not answer
//	the phone's peer      bridges the phone to the waiting channel
//	the waiting channel   removes the instructions
//	a conference member   bridges the other two
//
// The phone does not run the dialplan itself, because that would hang up on it after a wrong number.
//
// By default, FreeSWITCH writes a CDR row for each channel but the second of a bridge. So the order of every bridge
// matters, and a channel that ends outside a bridge has a row.
type consultation struct {
	phone, caller, target leg
	outbound              bool     // the caller is an external party that was dialled
	phoneLeads            bool     // the phone's channel has originated the first bridge, and so has the call's CDR row
	matchesRows           bool     // the cluster has levelMatchingRows
	hasLoopback           bool     // the target is the dialled half of the consultation's loopback
	callerNumber          esl.Word // as the target may see it
	dialled               esl.Word // the destination number of the phone's channel
	home                  extension
	domain                esl.Word
	crosses               bool // the first call has a party at another tenant
	recorders             recorders
	music                 playlist // for the channel that a request holds
}

// The variables from which every node reads the state of a consultation (steered.go).
const (
	// holds is on the phone's channel, and has the ID of the waiting one.
	holds = "holdline_holds"
	// consultsBy is on the phone's and the caller's channels, and has the ID of their last consultation's loopback.
	consultsBy = "holdline_loopback"
	// confers is on the held channel of a phone that confers on its other one, and has the room's name.
	confers = "holdline_conference"
	// joins is on both channels of a phone whose calls are transferred, and has their IDs, the held one first.
	joins = "holdline_joins"
	// replaces is on a waiting channel that originates an alternation's bridge, and has the ID of the phone's last peer.
	replaces = "holdline_replaces"
)

// levelMatchingRows is the feature level from which every node reads replaces and nextDialplan, and every leader
// maintains writesRow, ownNumber and ownName.
const levelMatchingRows = 19

// leads is on the phone's channel, and keeps phoneLeads for the consultation's later requests.
const leads = "holdline_leads"

// ownNumber and ownName are on the phone's channel, and keep its callee ID from before the consultation.
const ownNumber, ownName = "holdline_callee_number", "holdline_callee_name"

const (
	// outlivesPhone keeps the phone's peer until the phone's hangupHook has run.
	outlivesPhone = "park_after_bridge=true;park_timeout=60"
	endsWithPeer  = "park_after_bridge;park_timeout"
	// freshTransfers restarts the count of transfers, at whose end FreeSWITCH hangs up.
	freshTransfers = "max_session_transfers=70"
	// writesRow, if false, omits a channel from the CDR.
	writesRow = "process_cdr"
)

// afterMoves delays a batch until the last request's channels have arrived. A channel that is still being routed
// misses a uuid_bridge.
func afterMoves(b batch) batch { return batch{esl.Phrase("${msleep(100)}")}.then(b...) }

// whileLive runs a batch if none of the three has hung up.
func (k consultation) whileLive(b batch) batch { return b.whileLive(k.phone, k.caller, k.target) }

// begin holds the caller, and has the phone run first and dial the target.
func (k consultation) begin(first inline, d loopbackDial) batch {
	// With early media the loopback is bridged at once. Until then, it would end with the phone.
	d.variables.Set("execute_on_originate_media", esl.Phrase("pre_answer"))
	d.variables.Set("execute_on_originate_park", esl.Phrase("multiset park_after_bridge=true park_timeout=60"))
	dial := first.then(unbindKeys()...).then(esl.Phrase("set:hangup_after_bridge=false")).then(d.inline()...)
	mark := esl.Phrase(consultsBy+"=%s;"+bridgeHook, k.target.id)
	steps := batch{k.phone.set(mark), k.caller.set(mark), k.phone.onHangup(k.handOver())}
	steps = steps.then(k.phone.store(leads, esl.Name(strconv.FormatBool(k.phoneLeads))))
	steps = steps.then(k.phone.store(ownNumber, k.phone.get("callee_id_number")), k.phone.store(ownName, k.phone.get("callee_id_name")))
	if k.outbound { // uuid_bridge gives it the phone's caller ID
		steps = steps.then(k.caller.set(esl.Phrase("effective_caller_id_number=%s;effective_caller_id_name=%s", k.callerNumber, k.callerNumber)))
	}
	return steps.then(k.nameTenant()...).then(k.hold(k.caller, dial)...)
}

// nameTenant gives a dialled party the tenant's domain, which its recall and the phone's recordings need.
func (k consultation) nameTenant() batch {
	if !k.outbound || k.crosses {
		return nil
	}
	return batch{k.caller.set(esl.Phrase("domain_name=%s", k.domain))}
}

// beginFromHold continues a hold by request, or replaces a uuid_hold. The pause is for the latter's re-INVITE.
func (k consultation) beginFromHold(d loopbackDial) batch {
	retrieve := batch{k.phone.set(esl.Phrase(holds+"=%s", k.caller.id)), esl.Phrase("${uuid_hold(off %s)}", k.phone.id)}
	return retrieve.then(k.begin(inline{esl.Phrase("sleep:300")}, d)...)
}

// alternate holds the phone's peer, and bridges the phone to the waiting channel.
func (k consultation) alternate(peer, waiting leg) batch {
	steps := batch{waiting.set(esl.Phrase(outlivesPhone + ";" + hangupHook))}.then(k.omitLoopbackRow(peer == k.target)...)
	swap := k.movePhone(k.resume(peer))
	if waiting == k.caller && !k.phoneLeads && k.matchesRows {
		next := k.restoreCalleeID().then(swap.then(k.caller.bridge(k.phone)).application())
		return steps.then(k.letCallerLead()...).then(k.hold(peer, next)...)
	}
	// afterBridge covers only the set-up. After the bridge, the phone's inline continues with the same steps.
	swap = swap.then(k.phone.unsetAtBridge(esl.Phrase(afterBridge)), k.phone.bridge(waiting))
	return steps.then(k.hold(peer, inline{swap.application()})...)
}

// letCallerLead prepares the caller to originate an alternation's bridge, so that it keeps its CDR row. If it hung up
// during that set-up, FreeSWITCH would leave the phone alone for ever.
func (k consultation) letCallerLead() batch {
	stillHolds := esl.Phrase("%s == %s", k.phone.get(holds), k.target.id)
	return batch{
		k.caller.set(esl.Phrase(replaces+"=%s;"+survivesSetUp+"=true;hangup_after_bridge=true", k.target.id)),
		k.caller.onHangup(batch{k.phone.run(k.resume(k.target))}.onlyIf(stillHolds)),
		k.caller.unsetAtBridge(esl.Phrase(hangupHook + ";" + survivesSetUp)),
	}
}

// omitLoopbackRow starts or ends a time in which the loopback's dialled half is in no bridge. Its row would repeat
// that of the other half. In a bridge it must be able to write one, because a transfer can make it dial a carrier.
func (k consultation) omitLoopbackRow(omits bool) batch {
	switch {
	case !k.hasLoopback, !k.matchesRows:
		return nil
	case omits:
		return batch{k.target.set(esl.Phrase(writesRow + "=false"))}
	}
	return batch{k.target.set(esl.Phrase(writesRow))}
}

// hold plays music to the phone's peer. The phone runs an inline, and resumes the call if that ends.
func (k consultation) hold(peer leg, next inline) batch {
	// A slow CDR can delay the peer's hook until the phone's next consultation.
	isCurrent := esl.Phrase("${uuid_getvar(%s "+consultsBy+")} == %s", k.phone.id, k.target.id)
	wait := inline{batch{peer.hangUpWithout(k.phone)}.application()} // the phone has hung up just before the request
	if k.phoneLeads && peer == k.caller {
		wait = wait.then(keepCalleeID()...)
	}
	steps := batch{k.phone.set(esl.Phrase(holds+"=%s;"+survivesSetUp+"=true;"+endsWithPeer+";"+freshTransfers, peer.id))}
	steps = steps.then(k.movePhone(next.then(k.resume(peer)...))...)
	return steps.then(
		peer.set(esl.Phrase(survivesSetUp+";"+replaces+";"+freshTransfers)),
		k.music.storeOn(peer),
		peer.onHangup(afterMoves(k.release().onlyIf(isCurrent))),
		k.recorders.run(peer, wait.then(
			esl.Phrase("endless_playback:%["+ownPlayback+"]%s", k.music.once()),
			esl.Phrase("endless_playback:%["+ownPlayback+"]"+endlessSilence),
		)),
	)
}

// movePhone has the phone run an inline when its peer has left. FreeSWITCH also makes that transfer for an
// originator that has hung up, and writes its extension to the CDR.
func (k consultation) movePhone(s inline) batch {
	if !k.matchesRows {
		return batch{k.phone.runAfterBridge(s)}
	}
	return k.phone.runAfterBridgeAt(k.dialled, s)
}

// keepCalleeID follows the transfer of a dialled channel, which has swapped its caller ID and callee ID. Its next
// bridge restores only the former, so later CDR rows would give it the phone's number.
func keepCalleeID() inline {
	return inline{esl.Phrase("set_profile_var:callee_id_number=${caller_id_number}"), esl.Phrase("set_profile_var:callee_id_name=${caller_id_name}")}
}

// restoreCalleeID precedes a bridge from the caller to the phone, which copies the phone's callee ID to the caller's
// display and CDR row. The phone's dial has set that ID to the target's.
func (k consultation) restoreCalleeID() inline {
	if k.phoneLeads || !k.hasLoopback || !k.matchesRows {
		return nil
	}
	return inline{esl.Phrase("set_profile_var:callee_id_number=${" + ownNumber + "}"), esl.Phrase("set_profile_var:callee_id_name=${" + ownName + "}")}
}

// resume is the phone's return to the waiting channel. It pauses as afterMoves does, but ends with the phone.
func (k consultation) resume(waiting leg) inline {
	pause := inline{esl.Phrase("sleep:100")}
	if waiting == k.target {
		return pause.then(k.connect(k.phone, k.target).application())
	}
	return pause.then(k.restoreCalleeID()...).then(k.connect(k.firstBridge()).application())
}

// firstBridge returns the phone and the caller, the originator first. The other order would move the CDR row.
func (k consultation) firstBridge() (a, b leg) {
	if k.phoneLeads {
		return k.phone, k.caller
	}
	return k.caller, k.phone
}

// connect ends the consultation with a bridge of two channels, the calling one first.
func (k consultation) connect(a, b leg) batch {
	return batch{a.bridge(b)}.then(k.release()...).then(a.endTogether(b)...)
}

// release removes the instructions. Those of a phone that has just hung up still run.
func (k consultation) release() batch {
	const common = hangupHook + ";" + endsWithPeer + ";conference_controls"
	return batch{
		k.phone.set(esl.Phrase(common + ";" + holds + ";" + afterBridge + ";" + survivesSetUp)),
		k.caller.set(esl.Phrase(common)),
		k.target.set(esl.Phrase(common)),
	}.then(k.omitLoopbackRow(false)...)
}

// restoreHook is the command that ends the recall of prepareCaller.
const restoreHook = bridgeHook + "_restore"

// prepareCaller precedes the caller's bridge to the target. The target can end at any point of its set-up, and
// FreeSWITCH reads another variable at each. The caller's own afterBridge, such as a survey, is restored later.
func (k consultation) prepareCaller() inline {
	return unbindKeys().then(
		esl.Phrase("set:"+restoreHook+"=uuid_setvar_multi %s "+restoreHook+";"+afterBridge+"=${"+afterBridge+"}", k.caller.id),
		esl.Phrase("multiset:continue_on_fail=true "+survivesSetUp+"=true "+afterBridge+"=%s:XML:%s", k.home.number, k.home.context),
	)
}

// handOver completes the transfer.
func (k consultation) handOver() batch {
	steps := k.prepareCaller().then(k.connect(k.caller, k.target).application())
	return batch{
		k.presentCaller(),
		k.caller.onHangup(batch{k.target.hangUp()}),
		k.caller.run(steps.then(k.home.recall()...)),
		k.target.hangUpWithout(k.caller),
	}
}

// presentCaller gives the loopback the caller's number in place of the phone's, for all that it dials later.
func (k consultation) presentCaller() esl.Word {
	n := k.callerNumber
	return k.target.otherHalf().set(esl.Phrase(fromUser+";"+fromHost+";origination_caller_id_number;origination_caller_id_name;"+
		"effective_caller_id_number=%s;effective_caller_id_name=%s;caller_id_number=%s;caller_id_name=%s", n, n, n, n))
}

// confer moves the three channels into a new room. The last two are bridged again, because a member of a
// room can neither hold nor transfer.
func (k consultation) confer(room esl.Word, peer, waiting leg) batch {
	enter := unbindKeys().then(esl.Phrase("conference:%s+flags{nomoh}", room))
	steps := k.release().then(k.presentCaller()).then(k.omitLoopbackRow(true)...)
	members := []leg{k.phone, k.caller, k.target}
	first, second := k.firstBridge()
	for i, stay := range [][2]leg{{k.caller, k.target}, {k.phone, k.target}, {first, second}} {
		a, b := stay[0], stay[1]
		rejoin := batch{a.endSwitchHold(), b.endSwitchHold()}.then(k.connect(a, b)...)
		steps = steps.then(
			members[i].set(esl.Phrase("conference_controls=none")),
			members[i].onHangup(afterMoves(rejoin).then(a.hangUpWithout(b), b.hangUpWithout(a))),
		)
	}
	// If the room fails, the target hangs up, and its hook bridges the others.
	stay := enter.then(esl.Phrase("sleep:3000"))
	inlines := map[leg]inline{k.caller: stay, k.target: enter}
	steps = steps.then(k.movePhone(k.restoreCalleeID().then(stay...))...)
	return steps.then(k.recorders.run(waiting, inlines[waiting]), k.recorders.run(peer, inlines[peer]))
}

// joinLines bridges the peers of two channels of one phone. The target's channel makes the bridge, after
// both have unbound their keys. If it has ended, the caller returns.
func (k consultation) joinLines(heldLine leg) batch {
	mark := esl.Phrase(joins+"=%s,%s", heldLine.id, k.phone.id)
	fetch := batch{k.recorders.run(k.target, unbindKeys().then(k.connect(k.caller, k.target).application())), heldLine.hangUp(), k.phone.hangUp()}
	wait := k.prepareCaller().then(fetch.application(), esl.Phrase("sleep:3000"))
	return k.nameTenant().then(k.phone.set(mark), heldLine.set(mark), k.recorders.run(k.caller, wait.then(k.home.recall()...)))
}
