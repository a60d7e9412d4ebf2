package freeswitch

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/esl"
)

// A dialplan may hang up on a channel that reaches no party. So a loopback runs it in the caller's place. The
// loopback also has the phone's rights, which therefore never get onto the caller's channel.

// The caller ID that a phone presents to carriers.
const outboundNumber, outboundName = "outbound_caller_id_number", "outbound_caller_id_name"

// outsideAccess are the rights that end at the answer. The outside routes of the sample configuration or of
// FusionPBX read them.
const outsideAccess = "toll_allow default_gateway default_areacode emergency_caller_id_number emergency_caller_id_name"

// rights are the variables of a phone by which dialplans restrict, route and bill its calls.
var rights = append(strings.Fields(outsideAccess), "accountcode", outboundNumber, outboundName, "domain_uuid")

// rightsOf returns a dump's rights by name. A phone that a group has dialled by its contact address has none
// on its channel, so those of a called phone come from the directory.
func (r *request) rightsOf(dump esl.Event, user string) (map[string]string, error) {
	var listed map[string]string
	if isOutbound(dump) && user != "" {
		var err error
		listed, err = r.userData(esl.Name(user), "var", rights...)
		if err != nil {
			return nil, err
		}
	}
	values := make(map[string]string)
	for _, name := range rights {
		values[name] = cmp.Or(listed[name], dump[variable+name])
	}
	return values, r.checkRights(values)
}

// checkRights refuses a call that would be restricted or billed wrongly, because its dial string lacks a value.
func (r *request) checkRights(values map[string]string) error {
	for _, name := range []string{"toll_allow", "accountcode"} {
		if values[name] != "" && !esl.CanCopy(values[name]) {
			return softswitch.ErrNotSupported.Because("a dial string cannot carry the user's " + name + ": begin it with a letter or digit, and use no punctuation but +._@,:/#*&-")
		}
	}
	return nil
}

// calleeID are the variables by which a dial names its target to the dialling channel.
const calleeID = "origination_callee_id_number origination_callee_id_name"

// loopbackDial is a call into the dialplan. Both halves of the loopback receive its variables.
type loopbackDial struct {
	to        extension
	variables *esl.Variables
	before    inline // precedes the dial
	arrival   inline // precedes the dialplan, on the half that runs it
	after     batch  // runs at its answer, early media or failure
}

// dial prepares a call with some rights. They end with the answer, or a caller could use them in a menu.
// Only a loopback that has dialled a party keeps the account code, for its CDR.
func (r *request) dial(to esl.Word, granted map[string]string, v *esl.Variables) loopbackDial {
	for _, name := range rights {
		v.Copy(name, granted[name])
	}
	v.Set(bowsOut, esl.Phrase("false")) // it has the CDR, the recording and the rest of the dialplan
	d := loopbackDial{to: extension{to, esl.Name(r.own.Context)}, variables: v}
	for name := range strings.FieldsSeq(calleeID) { // the default is the end of the dial string
		v.Set(name, to)
	}
	v.Set("ignore_early_media", esl.Phrase("false"))
	v.Set("execute_on_originate_rights", esl.Phrase("multiunset "+outsideAccess+" accountcode"))
	v.Set("execute_on_answer_rights", esl.Phrase("multiunset "+outsideAccess))
	v.Set("execute_on_answer_account", esl.Phrase("multiunset accountcode"))
	// Without early media, the answer precedes the end of the dial.
	v.Set("execute_on_pre_originate_account", esl.Phrase("unset execute_on_answer_account"))
	v.Set("execute_on_pre_bridge_digits", esl.Phrase("clear_digit_action all")) // only the calling side's
	if r.tenant.names.DN(r.Params.Destination) == "" {                          // a DN keeps its own keys
		v.Set("execute_on_pre_bridge_peer", esl.Phrase("clear_digit_action all,peer"))
		v.Set("execute_on_pre_bridge_keys", esl.Phrase("unbind_meta_app"))
	}
	v.Set("origination_uuid", esl.ID(r.jobID()))
	d.billEnterpriseDial(legOf(r.jobID()), granted["accountcode"])
	return d
}

// billEnterpriseDial restores the account code once a dial with :_:, as of a follow-me list, has connected.
// Such a dial runs no hook before its answer. near is the loopback's dialled half.
func (d *loopbackDial) billEnterpriseDial(near leg, code string) {
	if code == "" {
		return
	}
	const saved = "holdline_account"
	d.variables.Copy(saved, code)
	isEnterprise := esl.Phrase("%s == ${uuid}", self().peer().get("ent_originate_aleg_uuid"))
	restore := selfIf(isEnterprise).store("accountcode", self().get(saved))
	d.after = d.after.then(near.otherHalf().setHook(bridgeHook+"_account", batch{restore}))
}

// limitEffects applies bowout.go to a dial for a phone's dump.
func (r *request) limitEffects(d *loopbackDial, phone esl.Event, route esl.Route) {
	d.guardHeldPeer(phone)
	if outlastsLoopback(route) {
		d.leaveWhenUnbilled(legOf(r.jobID()), esl.Name(r.own.Domain))
	}
}

// forgetDials is the application that unsets the options of a channel's earlier dials.
const forgetDials = "multiunset:group_confirm_key group_confirm_file progress_timeout failure_causes bypass_media"

// inline dials without the options of the channel's earlier dials, and continues after a failure.
func (d loopbackDial) inline() inline {
	steps := d.before.then(esl.Phrase(forgetDials), esl.Phrase("set:continue_on_fail=true"))
	if len(d.after) > 0 {
		steps = steps.then(afterNextDial(d.after))
	}
	return steps.then(esl.Phrase("bridge:%sloopback/%s/%s/%s", d.variables.Word(), d.to.number, d.to.context, d.dialplan()))
}

// dialplan is the inline that leads the loopback to its extension. It hides the loopback from rules that take one
// for a forwarded call, as FusionPBX's rule for the default caller ID does. The dial string reserves the usual
// separators.
func (d loopbackDial) dialplan() esl.Word {
	steps := inline{esl.Phrase("multiunset:loopback_leg " + calleeID)}.then(d.arrival...).then(esl.Phrase("transfer:%s XML %s", d.to.number, d.to.context))
	return esl.Phrase("inline:m:!:%s", joinWords(esl.Phrase("!"), steps))
}

// isChannelState matches the variables that describe one channel, its user or its last application.
var isChannelState = regexp.MustCompile(`(?i)^(` + strings.Join(strings.Fields(`
	absolute_codec accountcode advertised api att_xfer audio bridge bypass call_timeout call_uuid cc channel codec conference
	continue_on current deny_refer dialed dialstatus direction dlg do_not_disturb domain dp dtmf effective endpoint ent_originate ep exec
	execute export fail_on failure_causes follow_me force_transfer forward group_confirm hangup hold_hangup holdline ignore_early
	inherit_codec is_loopback is_outbound last_app last_arg last_bridge last_sent leg limit local loopback max media nolocal _nolocal
	number_alias original originat[a-z]+ other outbound park playback pre_transfer presence progress proto proxy read recovered recovery
	refer remote requested rtcp rtp session signal sip socket sofia soft_holding switch text toll_allow transfer user uuid valet video
	voicemail write zrtp`), "|") + `)($|[_:])`).MatchString

// maxPassed bounds the variables that a loopback receives from its caller. FreeSWITCH exports 256 at most.
const maxPassed = 128

var findVariables = regexp.MustCompile(`(?m)^` + variable + `([A-Za-z0-9][\w.-]{0,63}): `).FindAllStringSubmatch

// variableNames returns the names of the variables in the text of a dump.
func variableNames(dump string) (names []string) {
	for _, match := range findVariables(dump, -1) {
		names = append(names, match[1])
	}
	return names
}

// pass gives the loopback those of its dialler's variables that describe the call, and the X- headers. They are
// exported for this one dial, so no value enters a command. The granted rights take precedence.
func (d *loopbackDial) pass(names []string, granted map[string]string) {
	const saved = "holdline_exports"
	var passed []esl.Word
	for _, name := range names {
		describesCall := strings.HasPrefix(name, "sip_h_X-") || !isChannelState(name)
		if describesCall && granted[name] == "" && len(passed) < maxPassed {
			passed = append(passed, esl.Name(name))
		}
	}
	if len(passed) == 0 {
		return
	}
	// FusionPBX's CDR import splits a dial string at commas, and overwrites the row's field that each piece names.
	// So the loopback's own list is exported too, and a value with a comma makes semicolons separate the others.
	const ownList = "_nolocal_export_vars"
	d.variables.Set(saved, esl.Phrase("none,none"))
	d.before = d.before.then(
		esl.Phrase("set:"+saved+"=${export_vars}"),
		esl.Phrase("set:"+ownList+"=${export_vars},"+saved), // an empty value would be ignored
		esl.Phrase("set:export_vars=${export_vars},"+ownList+",%s", joinWords(esl.Phrase(","), passed)),
	)
	d.after = d.after.then(self().set(esl.Phrase("export_vars=${" + saved + "};" + saved + ";" + ownList)))
}
