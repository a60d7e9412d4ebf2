package eslface

import (
	"errors"
	"net/url"
	"regexp"
	"strings"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// The application eval runs a batch of commands, as in ${uuid_kill(ID)}${uuid_kill(ID)}. The simulator does not
// interpret inline dialplans or hooks. It recognises those of Holdline's requests, and has the model
// carry out their effect.

// expansions returns the name and the arguments of each outermost ${NAME(ARGUMENTS)}.
func expansions(text string) (calls [][2]string) {
	depth, start := 0, 0
	for i, r := range text {
		switch {
		case r == '{' && depth == 0:
			depth, start = 1, i+1
		case r == '{':
			depth++
		case r == '}' && depth == 1:
			name, arguments, _ := strings.Cut(strings.TrimSuffix(text[start:i], ")"), "(")
			depth, calls = 0, append(calls, [2]string{name, arguments})
		case r == '}':
			depth--
		}
	}
	return calls
}

// decoded returns the value of the ${url_decode(TEXT)} in some arguments.
func decoded(arguments string) string {
	calls := expansions(arguments)
	if len(calls) == 0 {
		return ""
	}
	text, _ := url.PathUnescape(calls[0][1]) // a malformed one matches nothing
	return text
}

// expand runs the batch that follows a condition, if the channels that it tests exist.
func (t *tenant) expand(arguments string) error {
	condition, batch, _ := strings.Cut(arguments, " ? eval : none)} ")
	for _, test := range expansions(strings.TrimPrefix(condition, "${expand(${cond(")) {
		if t.f.channel(test[1]) == nil {
			return errFailed
		}
	}
	return t.runBatch(decoded(decoded(batch)))
}

func (t *tenant) runBatch(text string) error {
	for _, command := range expansions(text) {
		id, rest, _ := strings.Cut(command[1], " ")
		if id == "off" {
			id, rest = rest, id
		}
		err := t.on(id, func(c *call, x *channel) error { return t.batched(c, x, command[0], rest) })
		if errors.Is(err, errNotMoved) { // a batch ignores other failures
			return err
		}
	}
	return nil
}

func (t *tenant) batched(c *call, x *channel, command, arguments string) error {
	switch command {
	case "uuid_setvar_multi":
		for assignment := range strings.SplitSeq(arguments, ";") {
			name, value, _ := strings.Cut(assignment, "=")
			x.set("variable_"+name, value)
		}
	case "uuid_setvar":
		x.storeInline(arguments)
	case "uuid_kill":
		if x.consults != nil { // the model ends any other channel that a batch ends
			return t.mergeConsultation(x, false)
		}
	case "uuid_hold":
		return channelCommands[command](t, c, x, []string{arguments})
	case "uuid_transfer":
		if strings.HasPrefix(arguments, "-bleg ") && x.peer != nil {
			x = x.peer
		}
		return t.runInline(c, x, decoded(arguments))
	}
	return nil
}

// storeInline takes the arguments of a uuid_setvar. transfer_after_bridge has an inline, or names the variable that has.
func (x *channel) storeInline(arguments string) {
	name, value, _ := strings.Cut(arguments, " ")
	switch text := decoded(value); {
	case name == "holdline_next":
		x.nextInline = decoded(text)
	case name != "transfer_after_bridge":
	case strings.HasSuffix(text, ":${holdline_next}"):
		x.afterBridge = x.nextInline
	default:
		x.afterBridge = text
	}
}

var entersRoom = regexp.MustCompile(`\|conference:holdline-([^+]+)`)

var dialsLoopback = regexp.MustCompile(`\|bridge:(\{.*?\}loopback/([^/]+)/[^|]*)`)

// runsExtension matches first at a direct transfer's target, and only later at its recall.
var runsExtension = regexp.MustCompile(`\|multiunset:group_confirm_key.*?\|(?:execute_extension|transfer):(\S+) XML `)

// runInline takes a channel's transfer to an inline dialplan.
func (t *tenant) runInline(c *call, x *channel, script string) error {
	if dial := dialsLoopback.FindStringSubmatch(script); dial != nil {
		return t.move(c, x, dial[2])
	}
	if extension := runsExtension.FindStringSubmatch(script); extension != nil {
		return t.move(c, x, extension[1])
	}
	if room := entersRoom.FindStringSubmatch(script); room != nil {
		members := strings.Split(room[1], "%2C")
		if members[len(members)-1] != x.id { // the held channel stands for all
			return nil
		}
		return t.joinCalls(c, members[0], true)
	}
	phone := x.peer
	if phone == nil {
		return errFailed
	}
	if _, active, ok := strings.Cut(phone.headers["variable_holdline_joins"], ","); ok {
		return t.joinCalls(c, active, false)
	}
	if k := phone.consults; k != nil {
		t.m.Phones.Alternate(t.m.Calls.Live(k.held().id), t.m.Calls.Live(k.active().id), phone.device)
		return nil
	}
	dial := dialsLoopback.FindStringSubmatch(phone.afterBridge)
	if dial == nil {
		return errFailed
	}
	if err := t.consult(c, phone, dial[1]); err != nil {
		phone.set("variable_holdline_holds", "")
		return err
	}
	phone.consults.caller, phone.consults.waiting = x, x
	return nil
}

// errNotMoved refuses a redirection that the model rejects. FreeSWITCH would dial and return the caller, but the
// model has no events for that, so the request would time out.
const errNotMoved = refusal("Transfer failed")

func (t *tenant) move(c *call, x *channel, to string) error {
	if t.redirect(c, x, to) != nil {
		return errNotMoved
	}
	return nil
}

// joinCalls merges a held call with the active one of a phone's channel.
func (t *tenant) joinCalls(held *call, phone string, stays bool) error {
	return t.on(phone, func(active *call, x *channel) error {
		if x.consults != nil {
			return t.mergeConsultation(x, stays)
		}
		_, _, err := t.m.Phones.Merge(t.m.Calls.Live(held.id), t.m.Calls.Live(active.id), x.device, stays)
		return err
	})
}

// hearSteered is hearConsultation for a consultation that batches steer.
func (t *tenant) hearSteered(c *call, x *channel, ev *model.Event) bool {
	switch k := x.consults; ev.Kind {
	case model.EvHeld, model.EvServiceInitiated:
	case model.EvOriginated:
		t.hold(x, false)
		t.playMusic(k.caller)
		t.execute(x, "bridge", k.data)
		k.second, k.wire = c, t.loopback(x, ev.Called)
		c.channels = []*channel{k.wire, x}
		if strings.Contains(x.afterBridge, bowOutHook) {
			k.wire.setOnBoth(bowOutHook, "eval")
		}
		x.set("variable_bridge_uuid", k.wire.loop.id) // with early media
	case model.EvRetrieved:
		if peer := x.peer; ev.Cause == "alternate" && peer != nil {
			t.playMusic(peer)
			if k.waiting.headers["variable_holdline_replaces"] == peer.id {
				t.rebridge(k.waiting, x)
			} else {
				t.rebridge(x, k.waiting)
			}
			k.waiting = peer
		}
	case model.EvConnectionCleared:
		t.leaveSteered(c, x)
	case model.EvTransferred, model.EvConferenced:
		t.mergeSteered(x, ev)
	default:
		return false
	}
	return true
}

func (t *tenant) playMusic(x *channel) {
	t.detach(x)
	t.execute(x, "endless_playback", "silence_stream://-1")
}

// rebridge is uuid_bridge.
func (t *tenant) rebridge(a, b *channel) {
	for _, x := range []*channel{a, b} {
		t.detach(x)
		t.complete(x)
	}
	t.bridge(a, b)
}

// leaveSteered ends one of a phone's two calls. The phone continues in the other.
func (t *tenant) leaveSteered(c *call, x *channel) {
	k := x.consults
	c.channels, x.consults = model.Without(c.channels, x), nil
	x.set("variable_holdline_holds", "")
	if c == k.second {
		t.cutWire(c)
	}
	if c == k.active() {
		t.rebridge(k.waiting, x)
		t.retrieveSoon(k.held(), x)
	}
}

func (t *tenant) mergeSteered(x *channel, ev *model.Event) {
	k := x.consults
	target := k.wire.loop
	k.second.channels, x.consults = model.Without(k.second.channels, x), nil
	switch {
	case ev.Kind == model.EvConferenced:
		t.pickUp(target)
		r := &room{name: "holdline-" + x.id + "," + x.peer.id + "," + k.waiting.id, id: t.f.uuid()}
		t.detach(x)
		for _, member := range []*channel{k.caller, target, x} {
			t.enter(r, member)
		}
	case k.answered():
		t.hangUp(k.first, x, "NORMAL_CLEARING")
		t.rebridge(k.caller, target)
	default:
		t.hangUp(k.first, x, "NORMAL_CLEARING")
		target.dialler = k.caller
		target.set("variable_bridge_uuid", k.caller.id)
		k.caller.set("variable_bridge_uuid", target.id)
	}
	t.merge(k.first, k.second, ev)
}
