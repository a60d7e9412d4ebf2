package amilink

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// Channel variables: those that the shipped dialplan reports with, and those of the setting
// variables, which are a call's attached data.

const (
	// privateVariable lists variables whose next value is for a consultation, not for the channel's call.
	privateVariable = "HOLDLINE_PRIVATE"
	// transfererVariable is Asterisk's. On the Local channel of a consultation it names the consulting one.
	transfererVariable = "TRANSFERERNAME"
)

// listedVariables are read with the channel list.
func listedVariables(own *Settings) string {
	reports := []string{"CHANNEL(onhold)", presentationVariable, stateVariable, transferVariable, recordingVariable, listeningVariable, transfererVariable}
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

func (p *picture) varSet(m *ami.Message) {
	c := p.channels[m.Get("Uniqueid")]
	if c == nil || c.call == nil {
		return
	}
	switch name, value := m.Get("Variable"), m.Get("Value"); name {
	case to:
		c.call.called, c.call.requested = strings.Clone(value), true
	case stateVariable:
		p.routeStep(p.seen(m, ""), value)
	case digitsVariable:
		if c.visit != nil && value != "" {
			c.visit.digits = strings.Clone(value)
		}
	case voicemailVariable:
		p.tellVoicemail(c)
	case transferVariable:
		c.restricted = value == noTransfer
	case clientVariable, modeVariable, mutedVariable:
		p.tapVariable(c, name, strings.Clone(value))
	case recordingVariable:
		p.recorderStep(c, value)
	case listeningVariable:
		p.listens(c, value)
	case privateVariable:
		c.private = strings.Fields(strings.Clone(value))
	default:
		if i := slices.Index(p.variables, strings.TrimLeft(name, "_")); i >= 0 {
			p.dataSet(c, p.variables[i], value)
		}
	}
}

// dataSet takes a value of a variable that is attached data.
func (p *picture) dataSet(c *channel, name, value string) {
	if i := slices.Index(c.private, name); i >= 0 {
		c.private = slices.Delete(c.private, i, i+1)
	} else if c.call.setVariable(name, value) && len(c.call.parts) > 0 && c.call.via != "" {
		p.tellCall(c.call, fsmpb.EventType_CALL_INFORMATION, c.call.parts[0].device, why{})
	}
}

// listedState takes the variables of a row of the channel list, once the calls are put together.
func (p *picture) listedState(m *ami.Message) {
	c := p.channels[m.Get("Uniqueid")]
	c.restricted = variable(m, transferVariable) == noTransfer
	c.withheld = !c.dialled && prohibited(variable(m, presentationVariable))
	p.listedVisit(c, m)
	for _, name := range tapVariables {
		p.tapVariable(c, name, strings.Clone(variable(m, name)))
	}
	p.recorderStep(c, variable(m, recordingVariable))
	if target := p.channels[variable(m, listeningVariable)]; target != nil && (m.Get("Application") == "ChanSpy" || c.tap.muted != "") {
		p.startTap(c, target)
		c.listens, c.caller, c.answered = true, false, true
		p.join(c, target)
	}
	for _, name := range p.variables {
		if value := variable(m, name); value != "" && (c.call.variables[name] == "" || c.caller && !c.wire() && !c.double) {
			c.call.setVariable(name, value)
		}
	}
	c.call.unsent = nil // the state has them, or later ones
}

// setVariable reports whether a variable has changed. The call's next event carries it.
func (c *call) setVariable(name, value string) bool {
	if c.variables[name] == value {
		return false
	}
	if c.variables == nil {
		c.variables = make(map[string]string)
	}
	if c.variables[name] = strings.Clone(value); !slices.Contains(c.unsent, name) {
		c.unsent = append(c.unsent, name)
	}
	return true
}

// inherit takes the variables of an absorbed call that this one lacks.
func (c *call) inherit(from *call) {
	for _, name := range slices.Sorted(maps.Keys(from.variables)) {
		if _, ok := c.variables[name]; !ok {
			c.setVariable(name, from.variables[name])
		}
	}
}

// addVariables gives an event the variables that have changed since the last one.
func (c *call) addVariables(e *fsmpb.CallEvent) {
	if e.Type != fsmpb.EventType_TRANSFERRED && e.Type != fsmpb.EventType_CONFERENCED {
		e.Attach, c.unsent = c.variableSet(c.unsent), nil
	}
}

func (c *call) allVariables() *fsmpb.CallData {
	return c.variableSet(slices.Sorted(maps.Keys(c.variables)))
}

func (c *call) variableSet(names []string) *fsmpb.CallData {
	if len(names) == 0 {
		return nil
	}
	set := new(fsmpb.VariableSet)
	for _, name := range names {
		set.Variables = append(set.Variables, &fsmpb.Variable{Name: name, Value: []byte(c.variables[name])})
	}
	return &fsmpb.CallData{Named: set}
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
	for _, v := range r.Request.Data.GetNamed().GetVariables() {
		switch {
		case v.Element != 0 || !slices.Contains(r.own.Variables.Items(), v.Name):
		case harmless(string(v.Value)):
			list = append(list, ami.Header{Key: "__" + v.Name, Value: string(v.Value)})
		default:
			skipped = true
			r.log.Warn("variable not set on the channel: its value contains dialplan syntax", "intent", r.intent, "variable", v.Name)
		}
	}
	return list, skipped
}

// setVariables are the actions that put a request's variables on the channels of a call.
func (r *request) setVariables(c *call) (list []ami.Action) {
	set, _ := r.assignments()
	for _, x := range c.members() {
		for _, v := range set {
			if !x.hanging && r.picture.held(x) == nil && (x.talks() || x.visit != nil) {
				list = append(list, setvar(x.id, v.Key, v.Value))
			}
		}
	}
	return list
}

// setPrivate returns the actions that set variables on a channel without changing its call's data.
func setPrivate(c *channel, variables []ami.Header) (list []ami.Action) {
	if len(variables) == 0 {
		return nil
	}
	var names []string
	for _, v := range variables {
		names, list = append(names, strings.TrimLeft(v.Key, "_")), append(list, setvar(c.id, v.Key, v.Value))
	}
	return slices.Insert(list, 0, setvar(c.id, privateVariable, strings.Join(names, " ")))
}

// resetPrivate gives a channel the values of a call again, for the channels that it creates later. It
// must be called in turn.
func (c *Conn) resetPrivate(x *channel, variables []ami.Header, of *call) {
	variables = slices.Clone(variables)
	for i, v := range variables {
		variables[i].Value = of.variables[strings.TrimLeft(v.Key, "_")]
	}
	c.enforce(func(err error) {
		c.log.Warn("variables not reset after a consultation", "channel", x.id, "error", err)
	}, setPrivate(x, variables)...)
}

func setvar(channel, name, value string) ami.Action {
	return ami.NewAction("Setvar", "Channel", channel, "Variable", name, "Value", value)
}

// associate is AssociateData. The state keeps all of the data; Asterisk gets the listed variables.
func (r *request) associate() error {
	if _, skipped := r.assignments(); skipped {
		return refused("operation", "invalidParameterValue")
	}
	var actions []ami.Action
	r.InTurn(func() { actions = r.setVariables(r.picture.calls[r.First.GetCall()]) })
	return r.do(actions...)
}

func sortedByAge(list []*channel) []*channel {
	slices.SortFunc(list, func(a, b *channel) int { return byAge(a.id, b.id) })
	return list
}
