package cstamap

import (
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/csta"
)

// ECMA-323 has no elements for named variables, reason codes or collected digits. On Asterisk and
// BroadWorks they travel as private data in this namespace.
const ownNamespace = "urn:holdline"

// Own is Holdline's own private data in a request.
type Own struct {
	Variables *fsmpb.VariableSet // nil: there are none
	Reason    string
	Collect   string // the number of digits, as the client wrote it
}

// ReadOwn reads Holdline's elements in a message's private data, and skips all others.
func ReadOwn(e *csta.Extensions) (own Own, err error) {
	if e == nil || e.PrivateData == nil || !strings.Contains(string(e.PrivateData.Private), ownNamespace) {
		return own, nil
	}
	for d := xml.NewDecoder(strings.NewReader(string(e.PrivateData.Private))); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return own, nil
		}
		if err != nil {
			return Own{}, err
		}
		start, ok := token.(xml.StartElement)
		if !ok || start.Name.Space != ownNamespace {
			continue
		}
		var x struct {
			Name  string `xml:"name,attr"`
			Value string `xml:",chardata"`
		}
		if err := d.DecodeElement(&x, &start); err != nil {
			return Own{}, err
		}
		switch start.Name.Local {
		case "variable":
			own.Variables = &fsmpb.VariableSet{Variables: append(own.Variables.GetVariables(), &fsmpb.Variable{Name: x.Name, Value: []byte(x.Value)})}
		case "reason":
			own.Reason = strings.TrimSpace(x.Value)
		case "collect":
			own.Collect = strings.TrimSpace(x.Value)
		default:
			return Own{}, errors.New("unknown private element")
		}
	}
}

// addOwn appends one of Holdline's elements to private data. name is its attribute; empty: none.
func addOwn(e *csta.Extensions, element, name, value string) *csta.Extensions {
	var b strings.Builder
	b.WriteString("<" + element + ` xmlns="` + ownNamespace + `"`)
	if name != "" {
		b.WriteString(` name="`)
		_ = xml.EscapeText(&b, []byte(name)) // a strings.Builder does not fail
		b.WriteString(`"`)
	}
	b.WriteString(">")
	_ = xml.EscapeText(&b, []byte(value))
	b.WriteString("</" + element + ">")
	if e == nil {
		e = new(csta.Extensions)
	}
	if e.PrivateData == nil {
		e.PrivateData = new(csta.PrivateData)
	}
	e.PrivateData.Private += csta.RawXML(b.String())
	return e
}

// WithVariables adds a call's named variables to private data. Arrays are left out.
func WithVariables(e *csta.Extensions, d *fsmpb.CallData) *csta.Extensions {
	for _, v := range d.GetNamed().GetVariables() {
		if v.Element == 0 {
			e = addOwn(e, "variable", v.Name, string(v.Value))
		}
	}
	return e
}

// WithDigits adds the digits that a caller entered to private data.
func WithDigits(e *csta.Extensions, digits []byte) *csta.Extensions {
	return addOwn(e, "digits", "", string(digits))
}
