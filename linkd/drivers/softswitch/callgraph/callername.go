package callgraph

import (
	"encoding/xml"
	"strings"
	"unicode"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/transport/csta"
)

// ECMA-323 events have no element for a caller's name, and a name inside callingDevice would break
// clients that look the number up. It travels as private data, and as a call variable for operators.
const (
	nameElement   = "callingName"
	MaxCallerName = 80 // characters
)

// noteName keeps the caller ID name of a channel that called in. The dialplan may look an external
// caller's name up, so the latest counts. A phone keeps its first, because outbound routes replace
// it with the company's.
func (c *Channel) noteName(name string) {
	if name != "" && name != c.callerName && !c.IsWire() && !c.WasDialled() && c.shownID == ownID && (!c.IsPhone() || c.callerName == "") {
		c.callerName = strings.Clone(name)
	}
}

// showsOwnNumber reports whether a caller ID is still the party's. An outbound route replaces that of a
// forwarded caller with the company's.
func (c *Channel) showsOwnNumber(number string) bool {
	return !c.isExternal() || c.WasDialled() || !IsNumber(number) || sameNumber(number, plainDevice(c.Device)) || c.Call.Part(c.Device) == nil || c.HasPresetNumber() && c.Device == c.Endpoint
}

// addCallerName adds the calling party's name to the events that present a call to a device, and to
// those for applications alone.
func (c *Call) addCallerName(e *fsmpb.CallEvent, namespace string) {
	if e.Via != "" && e.Type != fsmpb.EventType_DELIVERED && e.Type != fsmpb.EventType_QUEUED && e.Type != fsmpb.EventType_ESTABLISHED {
		return
	}
	caller := c.Find(func(x *Channel) bool { return x.Device == c.Calling && !x.WasDialled() })
	if caller == nil || caller.IsWithheld() {
		return
	}
	name := printable(caller.callerName)
	if name == "" || name == plainDevice(caller.Device) {
		return
	}
	e.Data = &fsmpb.CallData{Variables: []*fsmpb.Variable{{Name: nameElement, Value: []byte(name)}}}
	if e.Via == "" {
		return
	}
	var text strings.Builder
	text.WriteString("<" + nameElement + ` xmlns="` + namespace + `">`)
	_ = xml.EscapeText(&text, []byte(name)) // a strings.Builder does not fail
	text.WriteString("</" + nameElement + ">")
	e.Private = cstamap.PackData(&csta.PrivateData{Private: csta.RawXML(text.String())})
}

// printable makes a name from the network valid UTF-8 of bounded length, without control characters.
func printable(name string) string {
	var kept []rune
	for _, r := range name {
		if unicode.IsGraphic(r) && len(kept) < MaxCallerName {
			kept = append(kept, r)
		}
	}
	return strings.TrimSpace(string(kept))
}
