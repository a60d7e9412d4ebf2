package freeswitch

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// Single-step transfers and deflections. The caller runs the dialplan itself where that is safe (direct.go), and
// otherwise dials a loopback (loopback.go).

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
		esl.Phrase("multiunset:continue_on_fail call_timeout loopback_no_pre_answer " + survivesSetUp + " " + referredBy + " " + referTo),
		esl.Phrase("sleep:500"),
		application,
	}
}

// redirects is on the loopback of a redirection, and has the ID of the channel that it calls for.
const redirects = "holdline_redirects"

// redirection sends a caller from a device to a destination.
type redirection struct {
	caller string              // the ID of its channel
	device esl.Word            // the number of the device
	back   inline              // returns it to the device
	phone  string              // the ID of the device's channel; empty for a queue
	user   string              // of that channel
	data   map[string]esl.Word // the call's attached data that the request does not replace
	before []esl.Command

	external bool // the caller is no phone of the tenant
	crosses  bool // the call has a party at another tenant
}

// newRedirection pins its channels, and must be called with the event lock held. from is the device's channel, or the
// caller's if it has none.
func (r *request) newRedirection(caller, from *callgraph.Channel) redirection {
	device := r.Model.Resolve(r.First.Device)
	d := redirection{caller: caller.ID, back: r.extensionOf(device).recall(), before: r.setData(caller.Call), data: r.keptData(caller.Call)}
	d.device = r.extensionOf(device).number
	r.pins = pinned(caller, from)
	d.external, d.crosses = !caller.IsPhone(), caller.Call.Crosses()
	if caller.Queue == device && !callgraph.IsNumber(device) { // its name need not be an extension
		d.back = requeue()
	}
	if from != caller && from.IsPhone() {
		d.phone, d.user = from.ID, from.Endpoint
	}
	return d
}

// keptData returns a call's attached data that the request does not replace.
func (r *request) keptData(call *callgraph.Call) map[string]esl.Word {
	replaced := maps.Collect(r.data)
	kept := make(map[string]esl.Word)
	for _, name := range r.own.Variables.Items() {
		value := esl.Data(call.Variables[name])
		if !replaced[name].Valid() && call.Variables[name] != "" && value.Valid() {
			kept[name] = value
		}
	}
	return kept
}

// parties are the dumps of a redirection's channels.
type parties struct {
	caller    esl.Event
	variables []string          // the names of all that the caller has
	owner     esl.Event         // the phone, or the caller in a queue
	granted   map[string]string // the owner's rights
}

func (r *request) partiesOf(d redirection) (parties, error) {
	text, err := r.query(esl.API("uuid_dump %s", esl.ID(d.caller)))
	if err != nil {
		return parties{}, err
	}
	if text == "" {
		return parties{}, softswitch.ErrNoConnection
	}
	p := parties{caller: dumpHeaders.Parse([]byte(text)), variables: variableNames(text)}
	p.owner, err = r.dump(cmp.Or(d.phone, d.caller))
	if err != nil {
		return p, err
	}
	p.granted, err = r.rightsOf(p.owner, d.user)
	if err != nil {
		return p, err
	}
	for _, name := range []string{outboundNumber, outboundName} { // the target sees the caller
		p.granted[name] = p.caller[variable+name]
	}
	return p, nil
}

// move is the command that follows a redirection's before.
type move struct {
	command  esl.Command
	isQueued bool // a channel runs it later, unless that ends first
}

// movePending is on the caller and the phone until a queued move runs.
const movePending = "holdline_moving"

// redirect returns the move of a redirection. The caller returns to the device if nothing answers.
func (r *request) redirect(d redirection, to target) (move, error) {
	p, err := r.partiesOf(d)
	if err != nil {
		return move{}, err
	}
	listed := r.readRoute(d.caller, p.caller["Caller-Caller-ID-Number"], d.crosses, to)
	route, err := r.directRoute(listed, p, to)
	if err != nil {
		return move{}, err
	}
	steps := unbindKeys()
	if isStandby(p.owner) && p.caller[variable+"cc_queue"] != "" {
		// The agent stays on the line: its phone is busy, and a resync would take the two as still bridged.
		steps = steps.then(esl.Phrase("unset:bridge_uuid"))
		d.back = requeue()
	}
	var prepare batch
	if route.End == esl.RouteUnsafe {
		steps = steps.then(r.byLoopback(d, p, to, listed)...)
	} else {
		prepare = r.prepareDirect(d, p, to, route)
		steps = steps.then(r.direct(d, to, route)...)
	}
	caller := legOf(d.caller)
	commands := prepare.then(recordedBy(p.owner).run(caller, steps))
	var by runner
	if d.phone != "" && bypassPeer(p.owner) == "" { // otherwise no channel is certain to run a batch
		by, err = r.runnerOf(d.phone, p.owner)
	}
	if err != nil || by == "" {
		return move{command: by.command(commands)}, err
	}
	phone := legOf(d.phone)
	commands = batch{phone.set(esl.Phrase(movePending)), caller.set(esl.Phrase(movePending))}.then(commands...)
	return move{command: by.command(commands.whileLive(phone, caller, caller)), isQueued: true}, nil
}

// byLoopback has the caller dial the target through a loopback.
func (r *request) byLoopback(d redirection, p parties, to target, route esl.Route) inline {
	v := r.dialVariables()
	values := maps.Clone(d.data)
	maps.Copy(values, r.referral(d, to))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		v.Set(name, values[name])
	}
	v.Set(redirects, esl.ID(d.caller))
	dial := r.dial(to.word, p.granted, v)
	r.limitEffects(&dial, p.owner, route)
	if !d.crosses { // its variables may be the other tenant's
		dial.pass(p.variables, p.granted)
	}
	// The destination's own timeout applies, but not to the caller's later dials.
	dial.after = dial.after.then(self().set(esl.Phrase("call_timeout")))
	steps := inline{esl.Phrase("multiset:hangup_after_bridge=true loopback_no_pre_answer=true call_timeout=3600")}
	return steps.then(dial.inline()...).then(d.back...)
}

func (r *request) deflect() error {
	to, err := r.routedDestination()
	if err != nil {
		return err
	}
	return r.finishRedirection(to, func(p *pbxModel) (redirection, error) {
		caller, err := r.Deflected(p.Graph)
		if err != nil {
			return redirection{}, err
		}
		return r.newRedirection(caller, r.Channels(p.Graph)[0]), nil
	})
}

func (r *request) singleStepTransfer() error {
	to, err := r.routedDestination()
	if err != nil {
		return err
	}
	if _, err := r.awaitPeer(); err != nil {
		return err
	}
	return r.finishRedirection(to, func(p *pbxModel) (redirection, error) {
		c, err := r.phone(p)
		if err != nil {
			return redirection{}, err
		}
		if p.peer(c) == nil || p.HeldCall(c) != nil {
			return redirection{}, softswitch.ErrWrongState
		}
		return r.blindTransfer(c, to.word), nil
	})
}

// blindTransfer redirects a phone's peer. The caller must hold the event lock.
func (r *request) blindTransfer(phone *callgraph.Channel, to esl.Word) redirection {
	d := r.newRedirection(r.Model.peer(phone), phone)
	d.before = append(d.before, esl.API("uuid_setvar %s "+transfersTo+" %s", esl.ID(phone.ID), to))
	return d
}

// finishRedirection carries out the redirection that plan makes with the event lock held.
func (r *request) finishRedirection(to target, plan func(*pbxModel) (redirection, error)) (err error) {
	var d redirection
	r.WithEventLock(func() { d, err = plan(r.Model) })
	if err != nil {
		return err
	}
	m, err := r.redirect(d, to)
	if err != nil {
		return err
	}
	if m.isQueued {
		return r.untilMoved(d, m.command)
	}
	return r.finish(append(d.before, m.command)...)
}

// untilMoved settles a request at the first event of the caller or the phone after a queued move has run. The
// request is refused if either ends before that.
func (r *request) untilMoved(d redirection, command esl.Command) error {
	ids := []string{d.caller, d.phone}
	commands := d.before
	for _, id := range ids {
		commands = append(commands, esl.API("uuid_setvar %s "+movePending+" true", esl.ID(id)))
	}
	if err := r.write(false, commands...); err != nil {
		return err
	}
	r.pins = nil // the channels are marked, so only their end may stop the move
	return r.until(func(*pbxModel) bool {
		switch e := r.last; {
		case !slices.Contains(ids, e[channelID]):
			return false
		case e[variable+movePending] == "":
			return true
		case hasEnded(e):
			return r.Refuse(softswitch.ErrNoConnection)
		}
		return false
	}, command)
}
