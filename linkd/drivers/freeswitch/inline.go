package freeswitch

import (
	"slices"

	"github.com/holdline/holdline/transport/esl"
)

// A batch is a list of console commands that FreeSWITCH runs while it expands one text. It is sent as one
// command, so a failover cannot split it. A command for a channel that has ended does nothing.
type batch []esl.Word

// An inline is a list of applications, each as NAME:DATA, that a channel runs in place of its dialplan.
// A transfer of the channel skips the rest, and a uuid_bridge postpones it. After the last one, the channel
// hangs up.
type inline []esl.Word

func joinWords(separator esl.Word, words []esl.Word) esl.Word {
	all := words[0]
	for _, w := range words[1:] {
		all = esl.Phrase("%s%s%s", all, separator, w)
	}
	return all
}

func (b batch) text() esl.Word { return joinWords(esl.Phrase(""), b) }

// whileLive makes the batch do nothing if one of some channels has ended, which the model may not show yet.
func (b batch) whileLive(phone, one, other leg) batch {
	return b.onlyIf(esl.Phrase("${uuid_exists(%s)}${uuid_exists(%s)}${uuid_exists(%s)} == truetruetrue", phone.id, one.id, other.id))
}

// onlyIf makes the batch depend on a comparison. Each expansion removes one Literal.
func (b batch) onlyIf(comparison esl.Word) batch {
	return batch{esl.Phrase("${expand(${cond(%s ? eval : none)} %s)}", comparison, esl.Literal(esl.Literal(b.text())))}
}

// application runs the batch as a step of an inline.
func (b batch) application() esl.Word { return esl.Phrase("eval:%s", b.text()) }

func (b batch) then(commands ...esl.Word) batch { return slices.Concat(b, commands) }

// inlinePrefix declares the separator of an inline's applications.
const inlinePrefix = "m:|:"

func (s inline) text() esl.Word { return esl.Phrase(inlinePrefix+"%s", joinWords(esl.Phrase("|"), s)) }

// argument is the inline for uuid_transfer or execute_extension.
func (s inline) argument() esl.Word {
	return esl.Phrase("%s inline", esl.Literal(esl.Phrase("'%s'", s.text())))
}

func (s inline) then(applications ...esl.Word) inline { return slices.Concat(s, applications) }

// The variables by which FreeSWITCH continues a call without the driver.
const (
	// hangupHook is a command that follows a channel's hang-up and its CDR. Dialplans use api_hangup_hook.
	hangupHook = "api_reporting_hook"
	// afterBridge is where a channel goes, once, when its answered peer has left.
	afterBridge = "transfer_after_bridge"
	// survivesSetUp lets a channel continue its inline if its peer ends while uuid_bridge connects them.
	survivesSetUp = "uuid_bridge_continue_on_cancel"
	// bridgeHook is a command that runs once a bridge carries audio.
	bridgeHook = "api_before_bridge_holdline"
	// dialHook is a command that follows the answer, early media or failure of a channel's dial.
	dialHook = "api_on_post_originate_holdline"
)

// leg is a channel in a batch. Its methods return commands.
type leg struct{ id esl.Word }

func legOf(id string) leg { return leg{esl.ID(id)} }

// set takes assignments that are separated by semicolons. A name without a value unsets its variable.
func (l leg) set(assignments esl.Word) esl.Word {
	return esl.Phrase("${uuid_setvar_multi(%s %s)}", l.id, assignments)
}

// self is the channel that expands a batch.
func self() leg { return leg{esl.Phrase("${uuid}")} }

// selfIf is self if a comparison holds, and otherwise no channel.
func selfIf(comparison esl.Word) leg {
	return leg{esl.Phrase("${cond(%s ? ${uuid} : none)}", comparison)}
}

// get returns a variable's value, or _undef_.
func (l leg) get(name string) esl.Word {
	return esl.Phrase("${uuid_getvar(%s %s)}", l.id, esl.Name(name))
}

// store sets one variable. Its value may have any separator, and may expand to an expression.
func (l leg) store(name string, value esl.Word) esl.Word {
	return esl.Phrase("${uuid_setvar(%s %s %s)}", l.id, esl.Name(name), value)
}

// storeText sets one variable to any text, or unsets it if that is empty.
func (l leg) storeText(name, text string) esl.Word {
	if text == "" {
		return l.set(esl.Name(name))
	}
	return l.store(name, esl.Quote(text))
}

// setHook stores a batch in a variable that FreeSWITCH runs as a command.
func (l leg) setHook(name string, b batch) esl.Word {
	return l.store(name, esl.Phrase("eval %s", esl.Literal(b.text())))
}

// runHook runs the command in a variable, if that is set.
func (l leg) runHook(name string) esl.Word { return esl.Phrase("${expand(%s)}", l.get(name)) }

// onHangup runs a batch when the channel has hung up.
func (l leg) onHangup(b batch) esl.Word { return l.setHook(hangupHook, b) }

// afterNextDial is the application by which a channel runs a batch once, at the end of its next dial.
func afterNextDial(b batch) esl.Word {
	once := batch{self().set(esl.Phrase(dialHook))}.then(b...)
	return batch{self().setHook(dialHook, once)}.application()
}

// runAfterBridge starts an inline when the channel's answered peer has left. The inline is the extension of that
// transfer, and so the channel's destination number until it starts.
func (l leg) runAfterBridge(s inline) esl.Word {
	return l.store(afterBridge, esl.Literal(esl.Phrase("^^~%s~inline", s.text())))
}

const (
	// nextInline is the variable with the inline of runAfterBridgeAt.
	nextInline = "holdline_next"
	// nextDialplan is the dialplan of that transfer. FreeSWITCH expands it when it routes the channel.
	nextDialplan = "${" + nextInline + "}"
)

// runAfterBridgeAt is runAfterBridge with a number as the extension, and the inline as the dialplan. A channel that
// hangs up before the inline starts has that number in its CDR row.
func (l leg) runAfterBridgeAt(number esl.Word, s inline) batch {
	// A later transfer would inherit any dialplan but a plain "inline".
	s = inline{esl.Phrase("set_profile_var:dialplan=inline")}.then(s...)
	dialplan := esl.Literal(esl.Phrase("^^~inline:%s", s.text())) // FreeSWITCH also expands a variable's value
	return batch{
		l.store(nextInline, esl.Literal(dialplan)),
		l.store(afterBridge, esl.Literal(esl.Phrase("%s:"+nextDialplan, number))),
	}
}

// run takes the channel out of its bridge or application, and starts an inline.
func (l leg) run(s inline) esl.Word {
	return esl.Phrase("${uuid_transfer(%s %s)}", l.id, s.argument())
}

func (l leg) bridge(peer leg) esl.Word { return esl.Phrase("${uuid_bridge(%s %s)}", l.id, peer.id) }

// endTogether follows a bridge that is an ordinary call again. If the channel hung up before that bridge is
// set up, FreeSWITCH would leave the peer alone for ever.
func (l leg) endTogether(peer leg) batch {
	return batch{
		l.set(esl.Phrase("hangup_after_bridge=true;"+hangupHook+"=uuid_kill %s", peer.id)),
		l.unsetAtBridge(esl.Phrase(hangupHook + ";" + survivesSetUp)),
	}
}

// unsetAtBridge unsets some variables, separated by semicolons, once the channel's next bridge carries audio.
func (l leg) unsetAtBridge(names esl.Word) esl.Word {
	return l.store(bridgeHook, esl.Phrase("uuid_setvar_multi %s %s;"+bridgeHook, l.id, names))
}

func (l leg) stopPlayback() esl.Word { return esl.Phrase("${uuid_break(%s)}", l.id) }

// queue has the channel run a batch after any exclusive application, without a trace in its CDR.
func (l leg) queue(b batch) esl.Word {
	return esl.Phrase("${uuid_broadcast(%s %s aleg)}", l.id, esl.Literal(esl.Phrase("'eval::%["+unlogged+"]%s'", b.text())))
}

func (l leg) hangUp() esl.Word { return esl.Phrase("${uuid_kill(%s)}", l.id) }

// hangUpWithout ends the channel if another one has ended.
func (l leg) hangUpWithout(other leg) esl.Word {
	return esl.Phrase("${uuid_kill(${cond(${uuid_exists(%s)} == true ? none : %s)})}", other.id, l.id)
}

// otherHalf returns the channel that runs the dialplan for a loopback.
func (l leg) otherHalf() leg { return leg{l.get("other_loopback_leg_uuid")} }

// peer returns the other channel of a running bridge.
func (l leg) peer() leg { return leg{l.get("bridge_to")} }

// unbindKeys precedes a channel's bridge to a new peer. A dialplan binds the called phone's feature keys on
// the caller's channel, so any later peer could use them.
func unbindKeys() inline {
	return inline{esl.Phrase("unbind_meta_app"), esl.Phrase("clear_digit_action:all,peer")}
}
