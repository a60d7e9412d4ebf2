package freeswitch

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/esl"
)

// In a direct transfer the caller's own channel runs the dialplan, as after a phone's REFER. It has none of the
// phone's rights, and nothing can save it from a hang-up. So the target's route must need neither.

// forwardings are the variables of a user by which FusionPBX sends its calls elsewhere.
var forwardings = []string{
	"forward_all_enabled", "forward_busy_enabled", "forward_no_answer_enabled", "forward_user_not_registered_enabled", "follow_me_enabled",
}

// mailboxPrefix precedes a user's number in FusionPBX's extension for its mailbox.
const mailboxPrefix = "*99"

// readRoute returns the route of a call from a channel with a number. It is unsafe, and has no steps, for a call
// that needs a loopback throughout. Between tenants, that loopback can be their boundary.
func (r *request) readRoute(channel, number string, crosses bool, to target) esl.Route {
	if crosses || number == to.number {
		return esl.Route{End: esl.RouteUnsafe}
	}
	return esl.RouteOf(to.dialplan, to.number, r.variablesOf(channel))
}

// directRoute returns the route that the caller can run itself. It ends with RouteUnsafe if there is none.
func (r *request) directRoute(route esl.Route, p parties, to target) (esl.Route, error) {
	loopback := esl.Route{End: esl.RouteUnsafe}
	names := r.tenant.names
	switch {
	case route.BindsKeys && names.DN(to.number) == "": // only a DN keeps its keys
		return loopback, nil
	case route.End == esl.RouteUnknown:
		return r.assumedRoute(p, to)
	case route.End == esl.RouteService && !route.Rings:
		return route, nil
	case names.DN(to.number) == "":
		return loopback, nil
	case route.End == esl.RouteAnswered && isStandby(p.owner): // no event would show the transfer
		return loopback, nil
	}
	return route, nil
}

// isProfileField matches the fields of a caller profile that a transfer can change. They read like variables.
var isProfileField = regexp.MustCompile(`(?i)^(calle[er]_id_.*|context|dialplan|rdnis)$`).MatchString

// describesInvite matches variables that keep their value from a channel's first INVITE.
var describesInvite = regexp.MustCompile(`^sip_(h_|from_|looped_call$)`).MatchString

// changesInTransfer reports whether a transfer or its dial can change a caller's variable.
func (r *request) changesInTransfer(name string) bool {
	isState := isChannelState(name) && !describesInvite(name)
	return isState || name == referredBy || isProfileField(name) || slices.Contains(r.own.Variables.Items(), name)
}

// variablesOf queries a caller's variables. Its dump would lack the global ones.
func (r *request) variablesOf(caller string) esl.Lookup {
	return func(name string) (string, bool) {
		if r.changesInTransfer(name) {
			return "", false
		}
		value, err := r.query(esl.API("uuid_getvar %s %s", esl.ID(caller), esl.Name(name)))
		if value == "_undef_" {
			return "", true
		}
		return value, err == nil && value != ""
	}
}

// trustsDialplan is the global variable by which a site allows direct transfers into a dialplan that cannot be read.
const trustsDialplan = "holdline_direct_transfers"

// assumedRoute is directRoute for a dialplan that cannot be read. It assumes FusionPBX's default rules.
func (r *request) assumedRoute(p parties, to target) (esl.Route, error) {
	loopback := esl.Route{End: esl.RouteUnsafe}
	trusts, err := r.query(esl.API("global_getvar " + trustsDialplan))
	if err != nil || trusts != "true" {
		return loopback, err
	}
	names := r.tenant.names
	box, isMailbox := strings.CutPrefix(to.number, mailboxPrefix)
	switch {
	case isMailbox && names.DN(box) != "":
		return esl.Route{}, nil
	case names.DN(to.number) == "":
		return loopback, nil
	case names.Kind(to.number) == fsmpb.DeviceKind_ACD:
		return esl.Route{}, nil
	}
	attributes, err := r.userData(to.word, "attr", "id")
	if err != nil || attributes["id"] == "" { // it may be a group with external members
		return loopback, err
	}
	listed, err := r.userData(to.word, "var", append(slices.Clone(forwardings), callLimit)...)
	if err != nil || slices.ContainsFunc(forwardings, func(name string) bool { return listed[name] == "true" }) {
		return loopback, err
	}
	isNear, err := r.isNearLimit(to, listed[callLimit], p.caller[variable+callLimit])
	if err != nil || isNear {
		return loopback, err
	}
	return esl.Route{Rings: true}, nil
}

// callLimit is the variable with the number of a user's calls above which FusionPBX hangs up on a caller.
const callLimit = "limit_max"

// isNearLimit reports whether a user lacks room for the caller and for one call that overtakes it. The dialplan
// applies the caller's own limit unless it loads the user's.
func (r *request) isNearLimit(to target, limits ...string) (bool, error) {
	for _, limit := range limits {
		if limit == "" || strings.HasPrefix(limit, "-") {
			continue
		}
		usage, err := r.query(esl.API("limit_usage hash %s %s", esl.Name(r.own.Domain), to.word))
		if err != nil || !hasRoomForTwo(usage, limit) {
			return true, err
		}
	}
	return false, nil
}

// hasRoomForTwo is false for a text that is no number, such as a rate.
func hasRoomForTwo(usage, limit string) bool {
	calls, usageErr := strconv.Atoi(strings.TrimSpace(usage))
	maximum, limitErr := strconv.Atoi(limit)
	return usageErr == nil && limitErr == nil && calls+2 <= maximum
}

// fallback is on the caller's channel until the end of its first dial, and has the inline of byLoopback.
const fallback = "holdline_fallback"

// prepareDirect returns the commands that give the caller the variables of a direct transfer. The party of an
// outbound call can lack the tenant's.
func (r *request) prepareDirect(d redirection, p parties, to target, route esl.Route) (commands batch) {
	values := maps.Clone(d.data)
	values["domain_name"] = esl.Name(r.own.Domain)
	values["domain_uuid"] = esl.Name(p.granted["domain_uuid"])
	maps.DeleteFunc(values, func(name string, value esl.Word) bool { return !value.Valid() || slices.Contains(p.variables, name) })
	maps.Copy(values, r.referral(d, to))
	if route.Rings {
		forwarded := esl.Route{End: esl.RouteUnknown} // the phone chooses the number
		values[fallback] = unbindKeys().then(r.byLoopback(d, p, to, forwarded)...).text()
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		commands = commands.then(legOf(d.caller).store(name, esl.Literal(values[name])))
	}
	return commands
}

// direct has the caller run the target's extension. A route that rings always has the return path, because a
// script may serve the call without the mailbox that the files show.
func (r *request) direct(d redirection, to target, route esl.Route) inline {
	steps := inline{esl.Phrase(forgetDials + " call_timeout " + redirectedTo + " " + dialHook)}
	if d.external { // the extension may bind keys for its calling side
		steps = steps.then(esl.Phrase("set:execute_on_pre_bridge_digits=clear_digit_action all"))
	}
	place := esl.Phrase("%s XML %s", to.word, esl.Name(r.own.Context))
	switch {
	case route.Rings:
		steps = steps.then(afterNextDial(fallBackIfForwarded()))
	case route.End == esl.RouteService, route.End == esl.RouteAnswered:
		return steps.then(esl.Phrase("transfer:%s", place))
	}
	return steps.then(
		esl.Phrase("multiunset:bridge_hangup_cause "+mailboxAction+" "+messageLength), // for hangUpIfServed
		esl.Phrase("multiset:hangup_after_bridge=true continue_on_fail=true"),
		esl.Phrase("set_profile_var:rdnis=${destination_number}"),
		esl.Phrase("set_profile_var:destination_number=%s", to.word), // for the CDR
		esl.Phrase("execute_extension:%s", place),
		hangUpIfServed().application(),
	).then(d.back...)
}

// redirectedTo is the number to which a dialled phone has forwarded its call itself, with a 302 response.
const redirectedTo = "sip_redirect_contact_user_0"

// fallBackIfForwarded repeats the transfer through a loopback if FreeSWITCH is sending the caller to that number.
func fallBackIfForwarded() batch {
	connected := matches(self().get("originate_disposition"), esl.Phrase("SUCCESS"))
	isForwarded := esl.Phrase("%s-${url_encode(%s)} == false-${url_encode(%s)}", connected, self().get("destination_number"), self().get(redirectedTo))
	quote := esl.Literal(esl.Phrase("'"))
	return batch{
		esl.Phrase("${uuid_transfer(%s %s%s%s inline)}", selfIf(isForwarded).id, quote, self().get(fallback), quote),
		self().set(esl.Phrase(fallback)),
	}
}

// hangUpIfServed follows an extension. It ends the call if a queue, a mailbox or a party has taken it.
func hangUpIfServed() (steps batch) {
	for _, comparison := range []esl.Word{
		esl.Phrase("${current_application} == callcenter"),
		esl.Phrase("${current_application} == voicemail"),
		esl.Phrase("%ss != _undef_s", self().get(messageLength)), // cond would compare a bare number with the text's length
		// The sample configuration's mailbox never answers its loopback, so hangup_after_bridge does not apply.
		esl.Phrase("${url_encode(%s)} == ${url_encode(loopback/voicemail-a)}", self().get("bridge_channel")),
		esl.Phrase("${hangup_after_bridge}-${bridge_hangup_cause} == false-NORMAL_CLEARING"),
	} {
		steps = steps.then(selfIf(comparison).hangUp())
	}
	return steps
}
