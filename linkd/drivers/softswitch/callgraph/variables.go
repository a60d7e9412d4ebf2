package callgraph

import (
	"crypto/sha256"
	"encoding/hex"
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
	g.changed.hasten() // another tenant's value must be known as such after a restart
	private := c.private.list()
	if i := slices.Index(private, name); i >= 0 {
		c.private = wordsOf(slices.Delete(private, i, i+1))
		return
	}
	if c.isAway() || c.Call.isHidden() || c.Call.isForeignValue(name, value) {
		c.Call.disown(name, value)
		return
	}
	changed := c.Call.setVariable(name, value)
	if c.IsForeign() { // clients' values are not written to it, so it must not bring this one back
		c.Call.addForeignData(digest(name, value))
	}
	if parts := c.Call.shownParts(); changed && len(parts) > 0 && (c.Call.via != "" || c.Call.followed) {
		g.report(c.Call, fsmpb.EventType_CALL_INFORMATION, parts[0].Device, detail{})
	}
}

// A channel takes its variables to another tenant, and new channels inherit them there. So a call
// remembers the values that were set beyond its boundary, and ignores them on every channel.

// maxForeignData bounds those values. The oldest are forgotten.
const maxForeignData = 64

// DisownData takes the variables that a channel brings from another tenant.
func (g *Graph) DisownData(c *Channel, valueOf func(variable string) string) {
	for _, name := range g.Variables {
		c.Call.disown(name, valueOf(name))
	}
}

// disown marks a value as another tenant's, unless the call has it already.
func (c *Call) disown(name, value string) {
	if c.Variables[name] != value {
		c.addForeignData(digest(name, value))
	}
}

// disownVariables marks all values of a call that has not been reported.
func (c *Call) disownVariables() {
	if c.via != "" || c.followed {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(c.Variables)) {
		c.addForeignData(digest(name, c.Variables[name]))
	}
	c.Variables, c.unsent = nil, nil
}

func (c *Call) addForeignData(digests ...string) {
	for _, d := range digests {
		if !slices.Contains(c.foreignData, d) {
			c.foreignData = append(c.foreignData, d)
		}
	}
	c.foreignData = c.foreignData[max(0, len(c.foreignData)-maxForeignData):]
}

func (c *Call) isForeignValue(name, value string) bool {
	return len(c.foreignData) > 0 && slices.Contains(c.foreignData, digest(name, value))
}

func digest(name, value string) string {
	sum := sha256.Sum256([]byte(name + "=" + value))
	return hex.EncodeToString(sum[:6])
}

// SkipData makes the next value of some of a channel's variables no data of its call.
func (g *Graph) SkipData(c *Channel, names []string) { c.private = wordsOf(names) }

// words is a list of names without spaces. Unlike a slice, it leaves a Channel comparable.
type words string

func wordsOf(list []string) words { return words(strings.Join(list, " ")) }
func (w words) list() []string    { return strings.Fields(string(w)) }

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
	if len(from.Variables)+len(from.foreignData) == 0 {
		return
	}
	if len(c.Parts) == 0 { // its channels have inherited their values
		isForeign := func(name string) bool { return from.isForeignValue(name, c.Variables[name]) }
		c.unsent = slices.DeleteFunc(c.unsent, isForeign)
		maps.DeleteFunc(c.Variables, from.isForeignValue)
	}
	for _, name := range slices.Sorted(maps.Keys(from.Variables)) {
		if _, ok := c.Variables[name]; !ok && !c.isForeignValue(name, from.Variables[name]) {
			c.setVariable(name, from.Variables[name])
		}
	}
	c.addForeignData(from.foreignData...)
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
