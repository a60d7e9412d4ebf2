package cstaber

import (
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"strings"
)

// Outline renders a message as XML with the names of ECMA-323, so that code which inspects XML
// can inspect BER. The result is not valid against ECMA-323's schema. It includes secret values,
// except the password of an association.
func (d *Decoder) Outline(message []byte) ([]byte, error) {
	if err := d.parse(message); err != nil {
		return nil, err
	}
	var o outline
	if isACSE(d.apdu) {
		m := d.association()
		o.element(m.Name(), func() {
			switch m := m.(type) {
			case *AssociateRequest:
				o.text("applicationID", m.User)
			case *AssociateResponse:
				if m.Result != Accepted {
					o.text("definedError", m.Reason())
				}
			}
		})
		return []byte(o.String()), nil
	}
	o.element(d.form.name, func() {
		switch {
		case d.apdu == apduReject:
			o.text("definedError", fmt.Sprintf("reject %d/%d", d.code>>8, d.code&0xff))
		case d.root != 0:
			o.node(d, 1)
			fallthrough
		case len(d.nodes) > 0:
			o.content(d, d.root)
		}
	})
	return []byte(o.String()), nil
}

// InvokeID returns the invoke ID of a request or a response, as it is on the wire.
func InvokeID(message []byte) (id int64, ok bool) {
	var v envelope
	_ = readEnvelope(&v, message) // the ID comes first
	return v.id, v.hasID && (v.apdu != apduInvoke || v.code != codeEvent)
}

type outline struct{ strings.Builder }

func (o *outline) element(name string, content func()) {
	o.WriteString("<" + name + ">")
	content()
	o.WriteString("</" + name + ">")
}

func (o *outline) text(name, value string) {
	if value != "" {
		o.element(name, func() { o.escape(value) })
	}
}

func (o *outline) escape(text string) { _ = xml.EscapeText(o, []byte(text)) } // a Builder does not fail

func (o *outline) node(d *Decoder, i int32) {
	if name := d.nodes[i].name; name == "" || name == "both" || name == "staticID" {
		o.content(d, i)
	} else {
		o.element(name, func() { o.content(d, i) })
	}
}

func (o *outline) content(d *Decoder, i int32) {
	switch n := &d.nodes[i]; {
	case n.role == roleDevice || n.role == roleDestination || n.role == roleDialled:
		if number, ok := d.inside(i); ok {
			o.escape(d.text(d.leaf(number)))
		}
	case n.name == "dynamicID":
		o.WriteString(dynamic + hexText(d.value(i)))
	case n.next > i+1:
		for j := i + 1; j < n.next; j = d.nodes[j].next {
			o.node(d, j)
		}
	case n.kind <= kindExplicit || n.kind == kindBits || n.kind == kindOctets:
		o.WriteString(hex.EncodeToString([]byte(d.value(i))))
	default:
		o.escape(d.text(i))
	}
}
