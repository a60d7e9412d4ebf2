package freeswitch

import (
	"cmp"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// A dialplan knows a phone by what it sends, so a request's channel gets the variables of that INVITE or REFER.
const (
	// fromUser and fromHost decide whether FusionPBX records a phone's own calls.
	fromUser, fromHost = "sip_from_user", "sip_from_host"
	// referredBy and referTo distinguish a transfer to a parking slot from a call that fetches its party.
	referredBy, referTo = "sip_h_Referred-By", "sip_refer_to"
	// effectiveNumber and effectiveName are the caller ID of a channel's dials.
	effectiveNumber, effectiveName = "effective_caller_id_number", "effective_caller_id_name"
	// callDirection is FusionPBX's class of a call. A phone's own call is local until an outside route takes it.
	callDirection = "call_direction"
)

// presentAtAnswer makes a dialled phone its call's sender. Its response would overwrite earlier values.
func (r *request) presentAtAnswer(v *esl.Variables, user esl.Word) {
	v.Set("execute_on_answer_from", esl.Phrase("'multiset "+fromUser+"=%s "+fromHost+"=%s'", user, esl.Name(r.own.Domain)))
}

// presentPhone makes a consultation's loopback a new call of a user, whose channel has a dump. It returns the
// commands that precede the dial.
func (r *request) presentPhone(v *esl.Variables, user string, dump esl.Event) batch {
	if name := esl.Name(user); name.Valid() {
		v.Set(fromUser, name)
		v.Set(fromHost, esl.Name(r.own.Domain))
	}
	direction := dump[variable+callDirection]
	if direction == "inbound" || direction == "outbound" {
		v.Set(callDirection, esl.Phrase("local"))
	}
	if direction != "inbound" || !isOutbound(dump) {
		return nil
	}
	// A called phone's channel gets a CDR row once it dials. The caller's row already counts the inbound call.
	return batch{legOf(dump[channelID]).set(esl.Phrase(callDirection + "=local"))}
}

// presentCallerID gives a consultation the caller ID of a user's own call. That is the directory's, or else the
// name that the phone of a dump has sent. It returns the commands that precede the dial.
func (r *request) presentCallerID(d *loopbackDial, phone *callgraph.Channel, dump esl.Event) (batch, error) {
	listed, err := r.userData(esl.Name(phone.Endpoint), "var", effectiveNumber, effectiveName)
	if err != nil {
		return nil, err
	}
	if number := esl.Number(listed[effectiveNumber]); number.Valid() {
		d.arrival = d.arrival.then(esl.Phrase("set:"+effectiveNumber+"=%s", number))
	}
	name := listed[effectiveName]
	if !isOutbound(dump) {
		name = cmp.Or(name, callerID(dump, "Name"))
	}
	// A dial string cannot carry every name, so the phone's channel has it until the end of the dial.
	own := legOf(phone.ID)
	d.after = d.after.then(own.storeText(effectiveName, dump[variable+effectiveName]))
	return batch{own.storeText(effectiveName, cmp.Or(name, phone.Device))}, nil
}

// referral returns the variables of the REFER that a redirection stands for.
func (r *request) referral(d redirection, to target) map[string]esl.Word {
	domain := esl.Name(r.own.Domain)
	return map[string]esl.Word{
		referredBy: esl.Phrase("<sip:%s@%s>", d.device, domain),
		referTo:    esl.Phrase("<sip:%s@%s>", to.word, domain),
	}
}
