package freeswitch

import (
	"strings"

	"github.com/holdline/holdline/transport/esl"
)

// A loopback leaves its call when both halves are bridged and have loopback_bowout=true. Its CDR ends then, so
// it may leave only a call that is not billed. Hooks on its halves decide that at each bridge, without the driver.

const (
	bowsOut = "loopback_bowout"
	// bowOutHook is the command that decides.
	bowOutHook = bridgeHook + "_bowout"
	// stayHook revokes the decision at the end of a bridge.
	stayHook = "api_after_bridge_holdline"
	// heldHangup is where a channel's peer goes if their bridge ends while the channel holds it.
	heldHangup = "hold_hangup_xfer_exten"
	// hangUpLater is the value of heldHangup that keeps a transferred party.
	hangUpLater = "hangup:inline"
)

// outlastsLoopback reports whether a route is known to reach its phones or its queue without a script, a call
// limit or feature keys. The limit's count and the keys are on the loopback, and would leave with it.
func outlastsLoopback(route esl.Route) bool {
	return !route.BindsKeys && (route.Rings || route.End == esl.RouteService)
}

// leaveWhenUnbilled lets the loopback, whose dialled half is near, leave once it connects a phone of a domain.
// A dial string cannot carry the hooks, because FreeSWITCH rejects an expression in its values.
func (d *loopbackDial) leaveWhenUnbilled(near leg, domain esl.Word) {
	far := near.otherHalf()
	both := func(assignment esl.Word) batch { return batch{near.set(assignment), far.set(assignment)} }
	// The loopback can end the caller's bridge before the caller has run the hooks that complete its transfer.
	caller := near.peer()
	leave := batch{caller.runHook(restoreHook), caller.runHook(bridgeHook)}.then(both(esl.Phrase(bowsOut + "=true"))...)
	d.after = d.after.then(
		near.setHook(bowOutHook, leave.onlyIf(mayLeave(near, domain))),
		near.setHook(stayHook, both(esl.Phrase(bowsOut+"=false"))),
		far.store(bowOutHook, near.get(bowOutHook)),
		far.store(stayHook, near.get(stayHook)),
	)
}

// mayLeave returns the comparison by which bowOutHook decides.
func mayLeave(near leg, domain esl.Word) esl.Word {
	far := near.otherHalf()
	target := far.peer()
	obstacles := batch{
		target.get("sip_gateway_name"), target.get("other_loopback_leg_uuid"), // the call is billed
		target.get(holds), near.peer().get(holds), // a consultation's instructions name the loopback
		far.get("limit_backend"), // it counts for a limit that the route has not shown
		far.get(afterBridge),     // the dialplan continues, as with a survey
	}
	isFree := matches(obstacles.text(), esl.Phrase("^(_undef_)+(%s)?$", esl.Data(hangUpLater)))
	isPhone := matches(esl.Phrase("@%s@%s@", target.get("dialed_domain"), target.get("presence_id")), esl.Phrase("%40%s%40", domain))
	// A new bridge would free such an agent for the next caller.
	onStandby := matches(target.get("cc_agent_type"), esl.Phrase("standby"))
	return esl.Phrase("%s-%s-%s == true-true-false", isFree, isPhone, onStandby)
}

// matches returns an expression that is true if a value, percent-encoded, matches a pattern.
func matches(value, pattern esl.Word) esl.Word {
	return esl.Phrase("${regex(${url_encode(%s)}|%s)}", value, pattern)
}

// guardHeldPeer keeps the loopback through a phone's attended transfer. At the end of the held bridge, FreeSWITCH
// often takes a loopback that has already moved on for abandoned, and hangs it up. With heldHangup on the
// phone, it does that only after the loopback's present bridge. A site's own value has the same effect.
func (d *loopbackDial) guardHeldPeer(phone esl.Event) {
	if own := phone[variable+heldHangup]; own != "" && own != hangUpLater {
		return
	}
	d.variables.Set(heldHangup, esl.Phrase(hangUpLater))
	d.variables.Set("bridge_export_vars", esl.Phrase(heldHangup))
}

// keepLoopback stops a loopback next to the request's phone from leaving before its next bridge, because the
// request's commands will name it. It reports whether the phone's peer may have changed.
func (r *request) keepLoopback(phone esl.Event) (mayHaveLeft bool, err error) {
	if !strings.HasPrefix(phone[variable+"bridge_channel"], "loopback/") {
		return false, nil
	}
	id := phone[variable+"bridge_uuid"]
	half, err := r.dump(id)
	if err != nil || half[variable+bowOutHook] == "" || half[variable+bowsOut] != "true" {
		return len(half) == 0, err
	}
	_, err = r.query(esl.API("uuid_setvar %s "+bowsOut+" false", esl.ID(id)))
	return true, err
}
