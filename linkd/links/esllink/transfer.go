package esllink

import (
	"cmp"
	"maps"
	"strings"

	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/linkd/links/internal/graphlink"
	"github.com/holdline/holdline/transport/esl"
)

// A dialplan hangs up on a channel that reaches no party. So a loopback runs it in the caller's place. The
// loopback also has the phone's rights, which therefore never get onto the caller's channel.

// extension is a number in the tenant's dialplan.
type extension struct{ number, context esl.Word }

func (r *request) extensionOf(device string) extension {
	number := esl.Number(device)
	if !number.Valid() {
		number = esl.Name(device)
	}
	if !number.Valid() {
		number = esl.Data(device)
	}
	return extension{number, esl.Name(r.own.Context)}
}

// recall sends a channel back to the extension, as an ordinary call. The pause lets the phone there finish
// its hang-up.
func (x extension) recall() inline {
	return returnBy(esl.Phrase("transfer:%s XML %s", x.number, x.context))
}

// requeue sends a channel back to its last queue.
func requeue() inline { return returnBy(esl.Phrase("callcenter:${cc_queue}")) }

// returnBy undoes the options of a failed dial, and runs an application.
func returnBy(application esl.Word) inline {
	return inline{
		esl.Phrase("multiunset:continue_on_fail call_timeout loopback_no_pre_answer " + survivesSetUp),
		esl.Phrase("sleep:500"),
		application,
	}
}

// outboundNumber is the caller ID that a phone presents to carriers.
const outboundNumber = "outbound_caller_id_number"

// rights are the variables of a phone by which dialplans restrict and bill its calls.
var rights = []string{"toll_allow", "accountcode", outboundNumber, "domain_uuid"}

// rightsOf returns a dump's rights by name. A phone that a group has dialled by its contact address has none
// on its channel, so those of a called phone come from the directory.
func (r *request) rightsOf(dump esl.Event, user string) (map[string]string, error) {
	values := make(map[string]string)
	for _, name := range rights {
		values[name] = dump[variable+name]
		if !isOutbound(dump) || user == "" {
			continue
		}
		listed, err := r.query(esl.API("user_data %s@%s var %s", esl.Name(user), esl.Name(r.own.Domain), esl.Name(name)))
		if err != nil {
			return nil, err
		}
		values[name] = cmp.Or(strings.TrimSpace(listed), values[name])
	}
	return values, r.checkRights(values)
}

// checkRights refuses a call that would be restricted or billed wrongly, because its dial string lacks a value.
func (r *request) checkRights(values map[string]string) error {
	if !r.tenant.names.SteersBridges() {
		return nil
	}
	for _, name := range []string{"toll_allow", "accountcode"} {
		if values[name] != "" && !esl.CanCopy(values[name]) {
			r.o.Logger.Warn("request refused: a dial string cannot carry the variable; begin it with a letter or digit, and use no punctuation but +._@,:/#*&-",
				"link", r.o.Name, "intent", r.Intent, "variable", name)
			return graphlink.ErrNotSupported
		}
	}
	return nil
}

// loopbackDial is a call into the dialplan. Both halves of the loopback receive its variables.
type loopbackDial struct {
	to        extension
	variables *esl.Variables
}

// dial prepares a call with some rights. They end with the answer, or a caller could use them in a menu.
// Only a loopback that has dialled a party keeps the account code, for its CDR.
func (r *request) dial(to esl.Word, granted map[string]string, v *esl.Variables) loopbackDial {
	for _, name := range rights {
		v.Copy(name, granted[name])
	}
	v.Set("loopback_bowout", esl.Phrase("false")) // it has the CDR, the recording and the rest of the dialplan
	d := loopbackDial{extension{to, esl.Name(r.own.Context)}, v}
	if !r.tenant.names.SteersBridges() {
		return d
	}
	v.Set("ignore_early_media", esl.Phrase("false"))
	v.Set("execute_on_originate_rights", esl.Phrase("multiunset toll_allow accountcode"))
	v.Set("execute_on_answer_rights", esl.Phrase("multiunset toll_allow"))
	v.Set("execute_on_answer_account", esl.Phrase("multiunset accountcode"))
	v.Set("execute_on_post_originate_account", esl.Phrase("unset execute_on_answer_account"))
	v.Set("execute_on_pre_bridge_digits", esl.Phrase("clear_digit_action all")) // only the calling side's
	if r.tenant.names.DN(r.Request.Destination) == "" {                         // a DN keeps its own keys
		v.Set("execute_on_pre_bridge_peer", esl.Phrase("clear_digit_action all,peer"))
		v.Set("execute_on_pre_bridge_keys", esl.Phrase("unbind_meta_app"))
	}
	return d
}

// inline dials without the options of the channel's earlier dials, and continues after a failure.
func (d loopbackDial) inline() inline {
	return inline{
		esl.Phrase("multiunset:group_confirm_key group_confirm_file progress_timeout failure_causes bypass_media"),
		esl.Phrase("set:continue_on_fail=true"),
		esl.Phrase("bridge:%sloopback/%s/%s/XML", d.variables.Word(), d.to.number, d.to.context),
	}
}

// redirects is on the loopback of a redirection, and has the ID of the channel that it calls for.
const redirects = "holdline_redirects"

// redirection sends a caller from a device to a destination.
type redirection struct {
	caller string // the ID of its channel
	back   inline // returns it to the device
	phone  string // the ID of the device's channel; empty for a queue
	user   string // of that channel
	data   *esl.Variables
	before []esl.Command
}

// newRedirection must be called in turn. from is the device's channel, or the caller's if it has none.
func (r *request) newRedirection(caller, from *callgraph.Channel) redirection {
	device := r.Picture.Resolve(r.First.Device)
	d := redirection{caller: caller.ID, back: r.extensionOf(device).recall(), before: r.setData(caller.Call), data: r.loopbackData(caller.Call)}
	if caller.Queue == device && !callgraph.IsNumber(device) { // its name need not be an extension
		d.back = requeue()
	}
	if from != caller && from.IsPhone() {
		d.phone, d.user = from.ID, from.Endpoint
	}
	return d
}

// loopbackData returns a call's attached data with the request's, for the dialplan of its destination.
func (r *request) loopbackData(call *callgraph.Call) *esl.Variables {
	values := maps.Collect(r.data)
	v := r.dialVariables()
	for _, name := range r.own.Variables.Items() {
		value := esl.Data(call.Variables[name])
		if _, replaced := values[name]; !replaced && value.Valid() {
			v.Set(name, value)
		}
	}
	return v
}

// redirect returns the commands of a redirection. The caller returns to the device if nothing answers.
func (r *request) redirect(d redirection, to esl.Word) ([]esl.Command, error) {
	if !r.tenant.names.SteersBridges() {
		return append(d.before, esl.API("uuid_transfer %s %s XML %s", esl.ID(d.caller), to, esl.Name(r.own.Context))), nil
	}
	caller, err := r.dump(d.caller)
	if err != nil {
		return nil, err
	}
	owner, err := r.dump(cmp.Or(d.phone, d.caller))
	if err != nil {
		return nil, err
	}
	granted, err := r.rightsOf(owner, d.user)
	if err != nil {
		return nil, err
	}
	steps := unbindKeys()
	if isStandby(owner) && caller[variable+"cc_queue"] != "" {
		// The agent stays on the line: its phone is busy, and a resync would take the two as still bridged.
		steps = steps.then(esl.Phrase("unset:bridge_uuid"))
		d.back = requeue()
	}
	granted[outboundNumber] = caller[variable+outboundNumber] // the target sees the caller
	d.data.Set(redirects, esl.ID(d.caller))
	// The destination's own timeout applies.
	steps = steps.then(esl.Phrase("multiset:hangup_after_bridge=true loopback_no_pre_answer=true call_timeout=3600"))
	steps = steps.then(r.dial(to, granted, d.data).inline()...).then(d.back...)
	return append(d.before, esl.API("uuid_transfer %s '%s' inline", esl.ID(d.caller), steps.text())), nil
}

func (r *request) deflect() error {
	to, err := r.destination(true)
	if err != nil {
		return err
	}
	return r.finishRedirection(to, func(p *picture) (redirection, error) {
		caller, err := r.Deflected(p.Graph)
		if err != nil {
			return redirection{}, err
		}
		return r.newRedirection(caller, r.Channels(p.Graph)[0]), nil
	})
}

// singleStepTransfer names the peer itself: without a bridge, the option -bleg would transfer the phone.
func (r *request) singleStepTransfer() error {
	to, err := r.destination(true)
	if err != nil {
		return err
	}
	if _, err := r.awaitBridge(); err != nil {
		return err
	}
	return r.finishRedirection(to, func(p *picture) (redirection, error) {
		c, err := r.phone(p)
		if err != nil {
			return redirection{}, err
		}
		if p.peer(c) == nil || p.HeldCall(c) != nil {
			return redirection{}, graphlink.ErrWrongState
		}
		return r.blindTransfer(c, to), nil
	})
}

// blindTransfer redirects a phone's peer. It must be called in turn.
func (r *request) blindTransfer(phone *callgraph.Channel, to esl.Word) redirection {
	d := r.newRedirection(r.Picture.peer(phone), phone)
	d.before = append(d.before, esl.API("uuid_setvar %s "+transfersTo+" %s", esl.ID(phone.ID), to))
	return d
}

// finishRedirection carries out the redirection that plan makes in turn.
func (r *request) finishRedirection(to esl.Word, plan func(*picture) (redirection, error)) (err error) {
	var d redirection
	r.InTurn(func() { d, err = plan(r.Picture) })
	if err != nil {
		return err
	}
	commands, err := r.redirect(d, to)
	if err != nil {
		return err
	}
	return r.finish(commands...)
}
