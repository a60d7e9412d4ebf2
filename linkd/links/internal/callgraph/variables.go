package callgraph

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// SetData takes a value of a channel variable, if that is attached data.
func (g *Graph) SetData(c *Channel, name, value string) {
	i := slices.Index(g.Variables, name)
	if i < 0 {
		return
	}
	name = g.Variables[i]
	if i := slices.Index(c.private, name); i >= 0 {
		c.private = slices.Delete(c.private, i, i+1)
	} else if c.Call.setVariable(name, value) && len(c.Call.Parts) > 0 && (c.Call.via != "" || c.Call.followed) {
		g.report(c.Call, fsmpb.EventType_CALL_INFORMATION, c.Call.Parts[0].Device, detail{})
	}
}

// SkipData makes the next value of some of a channel's variables no data of its call.
func (g *Graph) SkipData(c *Channel, names []string) { c.private = names }

// setVariable reports whether a variable has changed. The call's next event carries it.
func (c *Call) setVariable(name, value string) bool {
	if c.Variables[name] == value {
		return false
	}
	if c.Variables == nil {
		c.Variables = make(map[string]string)
	}
	if c.Variables[name] = strings.Clone(value); !slices.Contains(c.unsent, name) {
		c.unsent = append(c.unsent, name)
	}
	return true
}

// inherit takes the variables of an absorbed call that this one lacks.
func (c *Call) inherit(from *Call) {
	for _, name := range slices.Sorted(maps.Keys(from.Variables)) {
		if _, ok := c.Variables[name]; !ok {
			c.setVariable(name, from.Variables[name])
		}
	}
}

// addVariables gives an event the variables that have changed since the last one.
func (c *Call) addVariables(e *fsmpb.CallEvent) {
	if e.Type != fsmpb.EventType_TRANSFERRED && e.Type != fsmpb.EventType_CONFERENCED {
		e.Attach, c.unsent = c.variableSet(c.unsent), nil
	}
}

func (c *Call) allVariables() *fsmpb.CallData {
	return c.variableSet(slices.Sorted(maps.Keys(c.Variables)))
}

func (c *Call) variableSet(names []string) *fsmpb.CallData {
	if len(names) == 0 {
		return nil
	}
	set := new(fsmpb.VariableSet)
	for _, name := range names {
		set.Variables = append(set.Variables, &fsmpb.Variable{Name: name, Value: []byte(c.Variables[name])})
	}
	return &fsmpb.CallData{Named: set}
}
