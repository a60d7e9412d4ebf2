package asterisk

import (
	"slices"
	"strings"
	"unicode"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// Channel variables: those that the shipped dialplan reports with, and those of the setting
// variables, which are a call's attached data.

const (
	// privateVariable lists variables whose next value is for a consultation, not for the channel's call.
	privateVariable = "HOLDLINE_PRIVATE"
	// transfererVariable is Asterisk's. On the Local channel of a consultation it names the consulting one.
	transfererVariable = "TRANSFERERNAME"
	// voicemailVariable is set when the VoiceMail application returns. It is the only sign of a mailbox.
	voicemailVariable = "VMSTATUS"
	// queueStatusVariable is set when the Queue application returns without an answer or a key.
	queueStatusVariable = "QUEUESTATUS"
	// dialledPeerVariable and bridgePeerVariable are set with a DialEnd and a BridgeEnter.
	dialledPeerVariable, bridgePeerVariable = "DIALEDPEERNAME", "BRIDGEPEER"
	// clearedVariable marks a channel that a client clears, because the Hangup action has no event.
	clearedVariable = "HOLDLINE_CLEARED"
	// callIDVariable has the SIP Call-ID of a channel on the trunk between two servers.
	callIDVariable = "HOLDLINE_CALL_ID"
	// to is the destination of a call that Asterisk makes for a client.
	to = "HOLDLINE_TO"
)

// listedVariables are read with the channel list.
func listedVariables(own *Settings) string {
	reports := []string{"CHANNEL(onhold)", presentationVariable, savedPresentationVariable, stateVariable, transferVariable, savedTransferVariable, recordingVariable, listeningVariable, transfererVariable}
	return strings.Join(slices.Concat(reports, tapVariables, own.Variables.Items()), ",")
}

// variable is a variable's value in a row of the channel list.
func variable(m *ami.Message, name string) string {
	for _, h := range m.Headers {
		if value, ok := strings.CutPrefix(h.Value, name+"="); ok && h.Key == "Variable" {
			return value
		}
	}
	return ""
}

// isInterpreted reports whether the driver reads the VarSet events of a variable that is no attached data.
// It may skip those of any other variable.
func isInterpreted(name string) bool {
	switch name {
	case savedPresentationVariable, voicemailVariable, queueStatusVariable, transferVariable, dialledPeerVariable, bridgePeerVariable:
		return true
	}
	return strings.HasPrefix(name, "HOLDLINE_")
}

func (p *pbxModel) varSet(m *ami.Message) {
	c := p.known(m)
	if m.Get("Variable") == queueStatusVariable {
		c = p.Successor(c)
	}
	if !c.InCall() {
		return
	}
	p.noteExtension(c, m)
	switch name, value := m.Get("Variable"), m.Get("Value"); name {
	case to:
		p.RequestedFor(c, value)
	case stateVariable:
		c := p.seen(m, "")
		if s, ok := parseStep(value); ok {
			p.RouteStep(c, s)
		}
	case callIDVariable:
		p.DeclareTrunk(c, value)
	case digitsVariable:
		p.Collect(c, value)
	case voicemailVariable:
		p.voicemailEnded(c, value)
	case clearedVariable:
		p.PartyHangsUp(c)
	case queueStatusVariable:
		p.queueReturned(c, value)
	case transferVariable:
		c.SetRestricted(value == noTransfer)
	case savedTransferVariable:
		p.noteSavedContext(c, value)
	case clientVariable, modeVariable, mutedVariable:
		p.tapVariable(c, name, strings.Clone(value))
	case recordingVariable:
		p.recorderStep(c, value)
	case listeningVariable:
		p.Listen(c, p.Channels[value])
	case privateVariable:
		p.SkipData(c, strings.Fields(strings.Clone(value)))
	default:
		name = strings.TrimLeft(name, "_")
		if name == savedPresentationVariable && prohibited(value) {
			p.KeepWithheld(c)
		}
		p.SetData(c, name, value)
	}
}

// harmless reports whether a client's text stays text wherever a dialplan substitutes it: in an
// application's arguments, an expression, a path or a shell command.
func harmless(text string) bool {
	return len(text) <= 255 && !strings.ContainsFunc(text, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(" +-_.@#*", r)
	})
}

// assignments are the listed variables of a request as name and value. They are inherited by the
// channels that the call creates. skipped reports a value that is not harmless.
func (r *request) assignments() (list []ami.Header, skipped bool) {
	for _, v := range r.Params.Data.GetNamed().GetVariables() {
		switch {
		case v.Element != 0 || !slices.Contains(r.own.Variables.Items(), v.Name):
		case harmless(string(v.Value)):
			list = append(list, ami.Header{Key: "__" + v.Name, Value: string(v.Value)})
		default:
			skipped = true
			r.log.Warn("variable not set on the channel: its value contains dialplan syntax", "intent", r.Intent, "variable", v.Name)
		}
	}
	return list, skipped
}

// setVariables are the actions that put a request's variables on the channels of a call.
func (r *request) setVariables(c *callgraph.Call) (list []ami.Action) {
	set, _ := r.assignments()
	for _, x := range c.Members() {
		if x.IsShared() {
			continue
		}
		for _, v := range set {
			if !x.IsHangingUp() && r.Model.HeldCall(x) == nil && (x.Talks() || x.Visit != nil) {
				list = append(list, setvar(x.ID, v.Key, v.Value))
			}
		}
	}
	return list
}

// setPrivate returns the actions that set variables on a channel without changing its call's data.
func setPrivate(c *callgraph.Channel, variables []ami.Header) (list []ami.Action) {
	if len(variables) == 0 {
		return nil
	}
	var names []string
	for _, v := range variables {
		names, list = append(names, strings.TrimLeft(v.Key, "_")), append(list, setvar(c.ID, v.Key, v.Value))
	}
	return slices.Insert(list, 0, setvar(c.ID, privateVariable, strings.Join(names, " ")))
}

// resetPrivate gives a channel the values of a call again, for the channels that it creates later. It
// must be called with the event lock held.
func (c *Conn) resetPrivate(x *callgraph.Channel, variables []ami.Header, of *callgraph.Call) {
	variables = slices.Clone(variables)
	for i, v := range variables {
		variables[i].Value = of.Variables[strings.TrimLeft(v.Key, "_")]
	}
	c.enforce(func(err error) {
		c.log.Warn("variables not reset after a consultation", "channel", x.ID, "error", err)
	}, setPrivate(x, variables)...)
}

func setvar(channel, name, value string) ami.Action {
	return ami.NewAction("Setvar", "Channel", channel, "Variable", name, "Value", value)
}

// associate is AssociateData. The state keeps all of the data; Asterisk gets the listed variables.
func (r *request) associate() error {
	if _, skipped := r.assignments(); skipped {
		return softswitch.Refused("operation", "invalidParameterValue", "a variable is too long, or has characters that a dialplan could misread")
	}
	var actions []ami.Action
	r.WithEventLock(func() { actions = r.setVariables(r.Model.Calls[r.First.GetCall()]) })
	return r.do(actions...)
}
