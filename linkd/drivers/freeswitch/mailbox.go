package freeswitch

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/esl"
)

// FusionPBX's mailbox is a script, which takes its arguments from these variables.
const mailboxAction, mailboxID = "voicemail_action", "voicemail_id"

// messageLength is set by that script once it has recorded a message. mailboxAction proves no mailbox: the
// dialplan sets it for every user, and the script returns at once if the mailbox is off.
const messageLength = "voicemail_message_seconds"

// mailboxSteps selects the start of that script, without the many other scripts of a call.
var mailboxSteps = esl.Interest{Name: "CHANNEL_EXECUTE", Header: variable + mailboxAction, Values: []string{"save"}}

// mailboxEnds selects its end.
var mailboxEnds = esl.Interest{Name: "CHANNEL_EXECUTE_COMPLETE", Header: mailboxSteps.Header, Values: mailboxSteps.Values}

// mailboxScript is the argument of its application.
const mailboxScript = "app.lua voicemail"

func isMailboxScript(e esl.Event) bool {
	return e["Application"] == "lua" && strings.TrimSpace(e["Application-Data"]) == mailboxScript && e[variable+mailboxAction] == "save"
}

// runsMailbox reports whether a dump's channel leaves a message or listens to some.
func runsMailbox(dump esl.Event) bool {
	application, data := dump[variable+"current_application"], dump[variable+"current_application_data"]
	return application == "voicemail" || application == "lua" && strings.TrimSpace(data) == mailboxScript
}

// mailboxOf returns the mailbox for which an application takes a message, and whether it takes one.
func (p *pbxModel) mailboxOf(e esl.Event) (box string, ok bool) {
	data := e["Application-Data"]
	switch e["Application"] {
	case "voicemail": // PROFILE DOMAIN BOX
		if words := strings.Fields(data); len(words) > 2 && words[1] == p.domain {
			box = words[2]
		}
		return box, !strings.HasPrefix(data, "check")
	case "lua":
		return e[variable+mailboxID], isMailboxScript(e)
	}
	return "", false
}

// isStrayStep reports whether an event is of an application that the model does not read. It must not
// reach the model, because another node may not receive it, and so it cannot carry a fact or a checkpoint.
func (p *pbxModel) isStrayStep(e esl.Event) bool {
	switch {
	case isHoldMusic(e), e.Name() == mailboxEnds.Name && isMailboxScript(e):
		return false
	case e.Name() == mailboxEnds.Name:
		return e["Application"] != "att_xfer"
	case e.Name() != mailboxSteps.Name, endsHeldBridge(e), slices.Contains(applications, e["Application"]):
		return false
	}
	_, isMailbox := p.mailboxOf(e)
	return !isMailbox
}
