package cstaface

import (
	"strconv"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// A dialect is how a client is spoken to: its edition, what its link calls calls, the switch's habits.
type dialect struct {
	edition int
	link    int
	rename  host.Rename
	numbers *numbers
	linkage bool
	habits  model.Habits
	vendor  Vendor
}

// A writer builds one message by hand, ASCII only, so that bytes and characters count alike.
type writer struct {
	dialect
	root string // the message
	open int    // bytes of its start tag
	wide bool   // it has an end tag though it is empty
	b    []byte
}

// message begins a message in the association's edition of CSTA. Names and values of its first elements may follow in turn;
// empty ones are left out.
func (a *association) message(root string, texts ...string) *writer {
	w := &writer{root: root,
		edition: a.edition, link: a.link.Number, rename: a.f.opt.Rename, linkage: !a.f.opt.NoLinkage && a.edition >= 6,
		habits: a.f.s.Model.Habits}
	if !a.tapped {
		w.numbers, w.vendor = a.f.numbers, a.f.opt.Vendor
	}
	w.begin(cstaName(a.edition))
	for i := 0; i+1 < len(texts); i += 2 {
		w.some(texts[i], texts[i+1])
	}
	return w
}

func (w *writer) begin(space string) *writer {
	w.b = append(w.b, `<?xml version="1.0" encoding="UTF-8"?><`+w.root+` xmlns="`+space+`">`...)
	w.open = len(w.b)
	return w
}

// end returns the whole message.
func (w *writer) end() []byte {
	if len(w.b) == w.open && !w.wide {
		return append(w.b[:w.open-1], '/', '>')
	}
	return append(w.b, "</"+w.root+">"...)
}

// text writes a leaf.
func (w *writer) text(name, value string) { w.within(name, func() { w.escape(value) }) }

// some writes a leaf, unless it is empty.
func (w *writer) some(name, value string) {
	if value != "" {
		w.text(name, value)
	}
}

func (w *writer) number(name string, n int) { w.text(name, strconv.Itoa(n)) }

func (w *writer) boolean(name string, v bool) { w.text(name, strconv.FormatBool(v)) }

func (w *writer) empty(name string) { w.b = append(w.b, "<"+name+"/>"...) }

// within writes an element around what inside writes.
func (w *writer) within(name string, inside func()) {
	w.b = append(w.b, "<"+name+">"...)
	inside()
	w.b = append(w.b, "</"+name+">"...)
}

func (w *writer) escape(s string) {
	for _, r := range s {
		switch {
		case r < 0x20 && r != '\t' && r != '\n' && r != '\r':
			// not allowed in XML at all
		case r == '<' || r == '>' || r == '&' || r == '"' || r == '\'' || r < 0x20 || r > 0x7e:
			w.b = append(w.b, '&', '#')
			w.b = strconv.AppendInt(w.b, int64(r), 10)
			w.b = append(w.b, ';')
		default:
			w.b = append(w.b, byte(r))
		}
	}
}

// connection writes a ConnectionID, callID first; that of a call has no deviceID.
func (w *writer) connection(name string, ref model.Ref) {
	w.within(name, func() {
		w.text("callID", w.vendor.callID(w.rename.Name(w.link, w.numbers.of(ref.Call))))
		w.some("deviceID", w.vendor.spell(connectionDevice(w.habits, ref.Device)))
	})
}

// device writes a SubjectDeviceID, CallingDeviceID or CalledDeviceID.
func (w *writer) device(name, device string) { w.choice(name, "deviceIdentifier", device, "notKnown") }

// party writes a device of a call, unless the switch doesn't identify it.
func (w *writer) party(name, device, calling string) {
	if hides(w.habits, device, calling) {
		w.within(name, func() { w.empty("restricted") })
		return
	}
	w.device(name, device)
}

// choice writes an element with a value, or with another element that says why there is none.
func (w *writer) choice(name, element, value, otherwise string) {
	w.within(name, func() {
		if value == "" {
			w.empty(otherwise)
		} else {
			w.text(element, w.vendor.spell(value))
		}
	})
}

// data writes correlatorData or userData if there is any.
func (w *writer) data(name string, data []byte) {
	if data != nil {
		w.within(name, func() { w.text("string", model.HexBinary(data)) })
	}
}

// callLinkage writes what stays the same of a call, for clients that are told of it.
func (w *writer) callLinkage(name, id string) {
	if !w.linkage {
		return
	}
	w.within(name, func() {
		w.within("globalCallData", func() {
			w.within("globalCallLinkageID", func() { w.text("globallyUniqueCallLinkageID", id) })
		})
	})
}

// mergedLinkage writes the linkage of a merger, if two calls were merged.
func (w *writer) mergedLinkage(now, before string) {
	if w.linkage && before != "" {
		w.within("callLinkageDataList", func() {
			w.callLinkage("newCallLinkageData", now)
			w.callLinkage("oldCallLinkageData", before)
		})
	}
}

// connections writes a list of connections, and what each was before.
func (w *writer) connections(name string, items []model.Merged) {
	w.within(name, func() {
		for _, item := range items {
			w.within("connectionListItem", func() {
				w.connection("newConnection", item.New)
				if item.Old.Device != "" {
					w.connection("oldConnection", item.Old)
				}
				w.within("endpoint", func() { w.text("deviceID", w.vendor.spell(connectionDevice(w.habits, item.New.Device))) })
			})
		}
	})
}
