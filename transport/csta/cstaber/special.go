package cstaber

import (
	"encoding/hex"
	"math"
	"math/bits"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/markup"
)

// bindSpecial binds the types of package csta whose shape differs from that of their layout.
func bindSpecial(f *field, t reflect.Type) (b *binding, special bool) {
	switch reflect.Zero(t).Interface().(type) {
	case csta.DeviceID:
		return typed((*Decoder).device, func(w *writer, v *csta.DeviceID) { w.device(f, v) }), true
	case csta.ConnectionID:
		return typed((*Decoder).connectionID, func(w *writer, v *csta.ConnectionID) { w.connection(f, v) }), true
	case csta.SubjectDeviceID:
		return bindParty(f, func(v *csta.SubjectDeviceID) (*csta.DeviceKind, *csta.DeviceID) { return &v.Kind, &v.Device }), true
	case csta.RedirectionDeviceID:
		return bindParty(f, func(v *csta.RedirectionDeviceID) (*csta.DeviceKind, *csta.DeviceID) { return &v.Kind, &v.Device }), true
	case csta.Endpoint:
		return bindParty(f, func(v *csta.Endpoint) (*csta.DeviceKind, *csta.DeviceID) { return &v.Kind, &v.Device }), true
	case csta.NewDestination:
		return bindDestinations(f), true
	case csta.ErrorCode:
		return typed((*Decoder).failure, func(w *writer, v *csta.ErrorCode) { w.failure(f, v) }), true
	case csta.CSTAErrorCode:
		return typed(func(d *Decoder, i int32, v *csta.CSTAErrorCode) { d.failure(i, &v.ErrorCode) },
			func(w *writer, v *csta.CSTAErrorCode) { w.failure(f, &v.ErrorCode) }), true
	case csta.Extensions:
		return bindExtensions(f), true
	case csta.PrivateData:
		return typed((*Decoder).private, func(w *writer, v *csta.PrivateData) { w.private(f, v) }), true
	case csta.CallLinkageData:
		return bindLinkage(f), true
	case csta.MonitorFilter:
		return bindFilter(f), true
	case csta.CallCharacteristics:
		return bindBits(f, "acdCall lowPriorityCall priorityCall highPriorityCall maintainanceCall directAgent assistCall voiceUnitCall "+
			"privateCall personalCall sensitiveCall confidentialCall encryptedCall"), true
	case csta.StatusFilter:
		return bindStatusFilter(f), true
	case csta.RequestTypes:
		return bindBits(f, strings.Join(f.names, " ")), true
	case csta.CallOrigination:
		return bindOrigination(f), true
	case csta.TerminatingConditions:
		return bindTermination(f), true
	case csta.RawXML, csta.Security: // not carried
		return nil, true
	}
	return nil, false
}

// typed binds values of the type T, which bindSpecial has checked. Value.Addr would cost a type lookup each time.
func typed[T any](read func(*Decoder, int32, *T), write func(*writer, *T)) *binding {
	return &binding{
		read:  func(d *Decoder, i int32, v reflect.Value) { read(d, i, (*T)(unsafe.Pointer(v.UnsafeAddr()))) },
		write: func(w *writer, v reflect.Value) { write(w, (*T)(unsafe.Pointer(v.UnsafeAddr()))) },
	}
}

func (d *Decoder) device(i int32, v *csta.DeviceID) {
	choice, ok := d.inside(i)
	if !ok {
		return
	}
	alternative, leaf := &d.nodes[choice+1], d.leaf(choice)
	switch {
	case d.nodes[leaf].index < 0 || d.nodes[leaf].kind == kindExplicit:
		return
	case alternative.kind == kindExplicit:
		v.TypeOfNumber = alternative.name + ":" + d.nodes[leaf].name
	case alternative.name != csta.DialingNumber:
		v.TypeOfNumber = alternative.name
	}
	v.Value = d.text(leaf)
}

func (w *writer) device(f *field, v *csta.DeviceID) {
	if v.IsZero() {
		w.lacks(f.name)
	}
	at, choice := w.begin(f.tag, true), f.fields[0]
	if v.TypeOfNumber == "" && !w.numbers && !w.typed { // as nearly always
		w.text(choice.fields[0], v.Value)
		w.end(at)
		return
	}
	plan, detail, _ := strings.Cut(v.TypeOfNumber, ":")
	n, numeric := decimal(v.Value)
	switch a := choice.field(plan); {
	case numeric && n <= math.MaxInt64 && plan == csta.DeviceNumber,
		numeric && n <= math.MaxInt32 && plan == "" && (w.numbers || w.typed && n>>24 == 1) && f.role == roleDevice:
		w.integer(choice.field(csta.DeviceNumber).tag, int64(n))
	case a == nil || a.kind == kindInt:
		w.text(choice.fields[0], v.Value)
	case a.kind == kindExplicit:
		inner, kinds := w.begin(a.tag, true), a.fields[0]
		if k := kinds.field(detail); k != nil {
			w.text(k, v.Value)
		} else {
			w.text(kinds.fields[0], v.Value)
		}
		w.end(inner)
	default:
		w.text(a, v.Value)
	}
	w.end(at)
}

// dynamic starts the text of a connection's dynamic device ID, which ECMA-323 does not tell from a static one.
const dynamic = "dynamic:"

func (d *Decoder) connectionID(i int32, v *csta.ConnectionID) {
	for j := i; j < d.nodes[i].next; j++ {
		switch n := &d.nodes[j]; {
		case n.index < 0:
			j = n.next - 1
		case n.role == roleCall && v.CallID == "":
			v.CallID = d.text(j)
		case n.role == roleDevice && v.Device.IsZero():
			d.device(j, &v.Device)
			j = n.next - 1
		case n.kind == kindOctets && v.Device.IsZero():
			v.Device.Value = dynamic + hexText(d.value(j))
		}
	}
}

// connection writes an absent connection, which XML allows in some responses, as an empty call ID.
func (w *writer) connection(f *field, v *csta.ConnectionID) {
	call, device, both := f.fields[0], f.fields[1], 0
	if v.CallID != "" && !v.Device.IsZero() {
		both = w.begin(tagSequence, true)
	}
	if v.CallID != "" || v.Device.IsZero() {
		at := w.begin(call.tag, false)
		w.b = appendID(w.b, v.CallID)
		w.end(at)
	}
	if !v.Device.IsZero() {
		at, local := w.begin(device.tag, true), device.fields[0]
		if id, ok := strings.CutPrefix(v.Device.Value, dynamic); ok {
			w.text(local.fields[1], id)
		} else {
			w.device(local.fields[0], &v.Device)
		}
		w.end(at)
	}
	if both != 0 {
		w.end(both)
	}
}

// bindParty binds a choice whose first alternative is a device and whose others say why there is none.
func bindParty[T any](f *field, parts func(*T) (*csta.DeviceKind, *csta.DeviceID)) *binding {
	kinds := []csta.DeviceKind{csta.DeviceIdentifier}
	for _, a := range f.fields[1:] {
		kinds = append(kinds, map[string]csta.DeviceKind{
			"notKnown": csta.DeviceNotKnown, "restricted": csta.DeviceRestricted, "notRequired": csta.DeviceNotRequired, "notSpecified": csta.DeviceNotSpecified,
		}[a.name])
	}
	return typed(func(d *Decoder, i int32, v *T) {
		kind, device := parts(v)
		if *kind = kinds[d.nodes[i+1].index]; *kind == csta.DeviceIdentifier {
			d.device(i+1, device)
		}
	}, func(w *writer, v *T) {
		kind, device := parts(v)
		if *kind == csta.DeviceIdentifier && !device.IsZero() {
			w.device(f.fields[0], device)
			return
		}
		a := f.fields[max(slices.Index(kinds, *kind), 1)] // the second one is notKnown
		if a.kind == kindExplicit {
			defer w.end(w.begin(a.tag, true))
			a = a.fields[0]
		}
		w.empty(a)
	})
}

// bindDestinations binds DeflectCall's first destination, or the list of the others.
func bindDestinations(f *field) *binding {
	return typed(func(d *Decoder, i int32, v *csta.NewDestination) {
		for j := i; j < d.nodes[i].next; j++ {
			if d.nodes[j].role == roleDestination {
				v.Device = append(v.Device, csta.DeviceID{})
				d.device(j, &v.Device[len(v.Device)-1])
			}
		}
	}, func(w *writer, v *csta.NewDestination) {
		switch {
		case len(v.Device) == 0:
			w.lacks(f.name)
		case f.kind != kindList:
			w.device(f, &v.Device[0])
		case len(v.Device) > 1:
			at := w.begin(f.tag, true)
			for i := range v.Device[1:] {
				w.device(f.fields[0], &v.Device[i+1])
			}
			w.end(at)
		}
	})
}

func (d *Decoder) failure(i int32, v *csta.ErrorCode) {
	v.Category = csta.ErrorCategory(d.nodes[i+1].name)
	if leaf := d.leaf(i); d.nodes[leaf].kind == kindEnum {
		v.Value = csta.ErrorValue(d.nodes[leaf].nameOf(d.integer(leaf)))
	}
	if v.Value == "" && v.Category != csta.ErrorUnspecified {
		v.Value = csta.ErrorValue(generic(d.nodes[i+1].fields[0]))
	}
}

// generic is the first value of an error category.
func generic(values *field) string {
	return values.names[slices.IndexFunc(values.names, func(s string) bool { return s != "" })]
}

func (w *writer) failure(f *field, v *csta.ErrorCode) {
	category := f.field(string(v.Category))
	if category == nil {
		category = f.field(string(csta.ErrorUnspecified))
	}
	at, values := w.begin(category.tag, true), category.fields[0]
	if n, ok := values.numbers[string(v.Value)]; ok {
		w.integer(values.tag, int64(n))
	} else if values.kind == kindEnum {
		w.text(values, generic(values))
	} else {
		w.empty(values)
	}
	w.end(at)
}

// Private data that is not one OCTET STRING is held in csta.PrivateData.Private, as the hex digits
// of its elements between these tags. Other XML cannot be written in BER.
const (
	privateStart = `<ber xmlns="urn:holdline:ber">`
	privateEnd   = `</ber>`
)

// private reads a list of private data, or one item without a tag around it.
func (d *Decoder) private(i int32, v *csta.PrivateData) {
	items := d.raw(i)
	if d.nodes[i].layout.tag != 0 {
		items = d.value(i)
	}
	var e element
	if e.read(items, 0, int32(len(items)), 0) == nil && e.tag == tagOctetString && !e.constructed && int(e.end) == len(items) {
		v.String = []byte(items[e.content:])
		return
	}
	v.Private = csta.RawXML(privateStart + hex.EncodeToString([]byte(items)) + privateEnd)
}

// PrivateElements returns the BER elements that XML private data stands for; ok is false if it is other XML.
func PrivateElements(private csta.RawXML) (elements []byte, count int, ok bool) {
	digits, starts := strings.CutPrefix(markup.TrimSpace(string(private)), privateStart)
	digits, ends := strings.CutSuffix(digits, privateEnd)
	elements, err := hex.DecodeString(digits)
	if !starts || !ends || err != nil || len(elements) > MaxMessage {
		return nil, 0, false
	}
	for e := (element{}); int(e.end) < len(elements); count++ {
		if readElement(&e, elements, e.end, int32(len(elements)), 0) != nil {
			return nil, 0, false
		}
	}
	return elements, count, true
}

func (w *writer) private(f *field, v *csta.PrivateData) {
	elements, count, ok := PrivateElements(v.Private)
	if v.Private != "" && (!ok || f.tag == 0 && count != 1) {
		if !f.optional {
			w.lacks(f.name)
		}
		return
	}
	if f.tag != 0 {
		defer w.end(w.begin(f.tag, true))
	}
	if v.Private == "" {
		w.primitive(tagOctetString, string(v.String))
	}
	w.b = append(w.b, elements...)
}

// bindExtensions carries the private data. Security parameters concern one association only.
func bindExtensions(f *field) *binding {
	private := f.field("privateData")
	return typed(func(d *Decoder, i int32, v *csta.Extensions) {
		for j := i + 1; j < d.nodes[i].next; j = d.nodes[j].next {
			if d.nodes[j].field == private {
				v.PrivateData = new(csta.PrivateData)
				d.private(j, v.PrivateData)
			}
		}
	}, func(w *writer, v *csta.Extensions) {
		start := len(w.b)
		at := w.begin(f.tag, true)
		if v.PrivateData != nil {
			w.private(private, v.PrivateData)
		}
		if len(w.b) == at {
			w.b = w.b[:start]
		} else {
			w.end(at)
		}
	})
}

// bindLinkage carries the global call linkage ID, which package csta holds as XML. An ID that is
// longer than the standard allows is left out.
func bindLinkage(f *field) *binding {
	ids := f.fields[0].field("globalCallLinkageID").fields
	return typed(func(d *Decoder, i int32, v *csta.CallLinkageData) {
		for j := i; j < d.nodes[i].next; j++ {
			if n := &d.nodes[j]; n.kind == kindLabel {
				id := d.text(j)
				if strings.ContainsFunc(id, func(r rune) bool { return r > '~' || r == '<' || r == '>' || r == '&' }) {
					id = hexText(d.value(j))
				}
				v.GlobalCallData.GlobalCallLinkageID = csta.RawXML("<" + n.name + ">" + id + "</" + n.name + ">")
			}
		}
	}, func(w *writer, v *csta.CallLinkageData) {
		name, rest, _ := strings.Cut(string(v.GlobalCallData.GlobalCallLinkageID), ">")
		id, _, _ := strings.Cut(rest, "<")
		for i, choice := range ids {
			if size := len(labelBytes(id)); strings.TrimPrefix(name, "<") == choice.name && size > 0 && size <= 8<<i {
				outer := w.begin(f.tag, true)
				inner := w.begin(tagSequence, true)
				w.text(choice, id)
				w.end(inner)
				w.end(outer)
			}
		}
	})
}

// bitMap gives the mask of package csta for each bit of a BIT STRING.
type bitMap []uint64

func (m bitMap) read(content string) (present, set uint64) {
	wire := bitsOf(content)
	for i, mask := range m {
		present, set = present|mask, set|mask*(wire>>i&1)
	}
	return present, set
}

// write leaves out trailing zero bits, which older editions may not have.
func (m bitMap) write(w *writer, t tag, set uint64) {
	var wire uint64
	for i, mask := range m {
		if set&mask != 0 {
			wire |= 1 << i
		}
	}
	w.bits(t, wire, bits.Len64(wire))
}

// bindBits binds a struct of Present and Set, whose bits have the given order.
func bindBits(f *field, order string) *binding {
	m := make(bitMap, len(f.names))
	for i, name := range strings.Fields(order) {
		m[f.numbers[name]] = 1 << i
	}
	return &binding{
		read: func(d *Decoder, i int32, v reflect.Value) {
			present, set := m.read(d.value(i))
			v.Field(0).SetUint(present)
			v.Field(1).SetUint(set)
		},
		write: func(w *writer, v reflect.Value) { m.write(w, f.tag, v.Field(1).Uint()) },
	}
}

// bindTermination binds the bits of TerminatingConditions, which XML writes as flags in the same order.
func bindTermination(f *field) *binding {
	m := bitMap{1, 2, 4, 8}
	flags := func(v *csta.TerminatingConditions) []**bool {
		return []**bool{&v.DurationExceeded, &v.DTMFDigitDetected, &v.EndOfMessageDetected, &v.SpeechDetected}
	}
	return typed(func(d *Decoder, i int32, v *csta.TerminatingConditions) {
		_, set := m.read(d.value(i))
		for bit, flag := range flags(v) {
			if on := set&m[bit] != 0; on {
				*flag = &on
			}
		}
	}, func(w *writer, v *csta.TerminatingConditions) {
		var set uint64
		for bit, flag := range flags(v) {
			if *flag != nil && **flag {
				set |= m[bit]
			}
		}
		m.write(w, f.tag, set)
	})
}

// bindStatusFilter also binds ChangedStatusFilter. A filter that names one status and nothing else
// is written as that status, so that a response has the form of its request.
func bindStatusFilter(f *field) *binding {
	if f.kind == kindBits {
		return bindBits(f, strings.Join(f.names, " "))
	}
	status, filter := f.fields[0], bindStatusFilter(f.fields[1])
	names := slices.Clone(f.fields[1].names)
	names[slices.Index(names, "messageLost")] = "messagesLost"
	return &binding{
		read: func(d *Decoder, i int32, v reflect.Value) {
			if d.nodes[i+1].field != status {
				filter.read(d, i+1, v)
			} else if bit := slices.Index(names, d.text(i+1)); bit >= 0 {
				v.Set(reflect.ValueOf(csta.StatusFilter{Present: 1 << bit, Set: 1 << bit}))
			}
		},
		write: func(w *writer, v reflect.Value) {
			if set := v.Field(1).Uint(); bits.OnesCount64(set) == 1 && v.Field(0).Uint() == set && bits.Len64(set) <= len(names) {
				w.text(status, names[bits.Len64(set)-1])
			} else {
				filter.write(w, v)
			}
		},
	}
}

func bindOrigination(f *field) *binding {
	return typed(func(d *Decoder, i int32, v *csta.CallOrigination) {
		set := bitsOf(d.value(i))
		v.Internal, v.External = new(set&1 != 0), new(set&2 != 0)
	}, func(w *writer, v *csta.CallOrigination) {
		var set uint64
		for i, flag := range []*bool{v.Internal, v.External} {
			if flag != nil && *flag {
				set |= 1 << i
			}
		}
		w.bits(f.tag, set, 2)
	})
}

// bindFilter binds a monitor filter. The tables list its groups in the order of csta.FilterGroups.
func bindFilter(f *field) *binding {
	groups := make([]bitMap, len(f.fields))
	for i, group := range f.fields {
		for _, event := range group.names {
			groups[i] = append(groups[i], uint64(csta.FilterBitOf(event)))
		}
	}
	return typed(func(d *Decoder, i int32, v *csta.MonitorFilter) {
		for j := i + 1; j < d.nodes[i].next; j = d.nodes[j].next {
			if g := d.nodes[j].index; g >= 0 {
				present, set := groups[g].read(d.value(j))
				v.Groups, v.Present, v.Set = v.Groups|1<<g, v.Present|csta.FilterBits(present), v.Set|csta.FilterBits(set)
			}
		}
	}, func(w *writer, v *csta.MonitorFilter) {
		at := w.begin(f.tag, true)
		for g, group := range groups {
			if all, _ := group.read(""); v.Groups>>g&1 != 0 || uint64(v.Present)&all != 0 {
				group.write(w, f.fields[g].tag, uint64(v.Set))
			}
		}
		w.end(at)
	})
}
