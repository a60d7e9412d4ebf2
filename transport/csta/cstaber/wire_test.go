package cstaber

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdline/holdline/transport/csta"
)

const (
	panasonicAARQ = "6023 80020780 A10706052B0C00815A BE14 2812 06072B0C00821D8148 A007 A005 0303000800"
	hiPathAARQ    = "602A A10706052B0C00815A 8A020680 AC0E A20C A00A A008 0402 6162 0402 7077 BE0B 2809 A007 A005 0303001000"
	statusNormal  = "A10C 020101 020200D3 3003 0A0102"
	// Call 7 at device 12, behind an implicit tag, consults 34.
	consultation = "A122 020101 020107 301A A010 300E 800400000007 A106 3004 80023132 A106 3004 80023334"
)

func reader(b []byte) *bufio.Reader { return bufio.NewReader(bytes.NewReader(b)) }

func TestAppend_KnownBytes(t *testing.T) {
	for _, x := range []struct {
		framing Framing
		m       csta.Message
		want    string
	}{
		{FramingLength, &AssociateRequest{Versions: Edition2}, "0025" + panasonicAARQ},
		{FramingHiPath, &AssociateRequest{Versions: ISO18052, User: "ab", Password: "pw"}, "26802C" + hiPathAARQ},
		{FramingNone, &AssociateResponse{Result: RejectedPermanent, Diagnostic: AuthenticationFailure}, "6119 80020780 A10706052B0C00815A A203020101 A305A10302010D"},
		{FramingNone, &ReleaseRequest{}, "6203 800100"},
		{FramingNone, &ReleaseResponse{}, "6303 800100"},
		{FramingNone, &Abort{}, "6403 800100"},
		{FramingLength, &csta.SystemStatus{SystemStatus: csta.StatusNormal}, "000E" + statusNormal},
		{FramingNone, &csta.SystemStatusResponse{}, "A20B 020101 3006 020200D3 0500"},
		{FramingNone, &csta.ConsultationCall{ExistingCall: csta.Connection("7", "12"), ConsultedDevice: csta.DeviceID{Value: "34"}}, consultation},
	} {
		e := &Endpoint{Framing: x.framing}
		frame, err := e.Append(nil, 1, x.m)
		if err != nil || !bytes.Equal(frame, unhex(t, x.want)) {
			t.Errorf("%s: got %X, %v; want %s", x.m.Name(), frame, err, x.want)
			continue
		}
		in := reader(append(frame, frame...))
		for range 2 {
			read, err := x.framing.ReadFrame(in, nil)
			if err != nil {
				t.Fatal(err)
			}
			_, message := e.Receive(read)
			if m, err := new(Decoder).Decode(message); err != nil || !reflect.DeepEqual(m, x.m) {
				t.Errorf("read %+v, %v; want %+v", m, err, x.m)
			}
		}
		if _, err := x.framing.ReadFrame(in, nil); err != io.EOF {
			t.Errorf("after the last frame: %v", err)
		}
		if _, err := x.framing.ReadFrame(reader(frame[:len(frame)-1]), nil); err != io.ErrUnexpectedEOF {
			t.Errorf("half a frame: %v", err)
		}
	}
}

func TestReadFrame_NamesTheSetting(t *testing.T) {
	xml, _ := csta.AppendMessage(nil, 1, "", &csta.RequestSystemStatus{}, csta.Ed4)
	peers := map[string][]byte{
		`encoding = "xml"`: xml, `framing = "length"`: unhex(t, "0025"+panasonicAARQ),
		`framing = "hipath"`: unhex(t, "26802C"+hiPathAARQ), `framing = "none"`: unhex(t, panasonicAARQ),
	}
	for _, framing := range []Framing{FramingLength, FramingHiPath, FramingNone} {
		for setting, frame := range peers {
			_, err := framing.ReadFrame(reader(frame), nil)
			if fits := strings.Contains(setting, string(framing)); fits != (err == nil) || !fits && !strings.Contains(err.Error(), setting) {
				t.Errorf("framing %s, a peer that needs %s: %v", framing, setting, err)
			}
		}
	}
}

func TestReadFrame_Unframed(t *testing.T) {
	loose := loosen(nil, unhex(t, consultation))
	if got, err := FramingNone.ReadFrame(reader(append(loose, 0xa1)), nil); err != nil || !bytes.Equal(got, loose) {
		t.Errorf("indefinite lengths: %x, %v", got, err)
	}
	for name, endless := range map[string][]byte{
		"length":   unhex(t, "A1 84 7FFFFFFF"),
		"elements": append([]byte{0xa1, 0x80}, bytes.Repeat(append([]byte{4, 100}, make([]byte, 100)...), maxSkipped/100)...),
	} {
		if _, err := FramingNone.ReadFrame(reader(endless), nil); !errors.As(err, new(*FrameError)) {
			t.Errorf("endless %s: %v", name, err)
		}
	}
}

func TestMalformed_IsRejectedOrAborted(t *testing.T) {
	const mistyped, structure = "A406 020101 810102", "A406 020101 800102"
	deep := "A180 020101 02027530" + strings.Repeat("3080", MaxDepth+1) + strings.Repeat("0000", MaxDepth+2)
	for name, x := range map[string][2]string{
		"no argument":            {"A106 020101 020102", mistyped},
		"required field missing": {"A10E 020101 02010A 3006 3004 80023132", mistyped},
		"primitive connection":   {"A10B 020101 020102 3003 4B0107", mistyped},
		"two in an explicit tag": {"A110 020101 020102 3008 6B06 800107 800108", mistyped},
		"overlong child":         {"A10A 020101 020102 3002 6B7F", mistyped},
		"long enumeration":       {"A114 020101 020200D3 300B 0A09 000000000000000002", mistyped},
		"no operation":           {"A103 020101", structure},
		"no invoke ID":           {"A102 0500", "A405 0500 800102"},
		"trailing bytes":         {statusNormal + "0500", "A405 0500 800102"},
		"too deep":               {deep, "A405 0500 800102"},
		"event without monitor":  {"A108 020101 020115 3000", mistyped},
		"mistyped result":        {"A20D 020101 3008 02010A 3003 4B0107", "A406 020101 820102"},
		"malformed reject":       {"A403 020101", ""},
		"malformed association":  {"6002 A105", "6403 800100"},
	} {
		message := unhex(t, x[0])
		if _, err := new(Decoder).Decode(message); !errors.As(err, new(*SyntaxError)) {
			t.Errorf("%s: %v", name, err)
		}
		if got, goesOn := bare().AppendRefusal(nil, message); !bytes.Equal(got, unhex(t, x[1])) || goesOn == strings.HasPrefix(x[1], "64") {
			t.Errorf("%s: refused with %X, goes on: %v; want %s", name, got, goesOn, x[1])
		}
	}
}

func TestEndpoint_RespondsWithThePeersInvokeID(t *testing.T) {
	e, ids := bare(), []int64{0, 1, csta.EventInvokeID, -1, 65535, 1 << 16, 2 << 16, 1<<40 + 1, -32768}
	var local []uint16
	for _, id := range ids {
		var w writer
		outer, _ := w.beginMessage(apduInvoke, id, 210)
		w.endMessage(outer, 0)
		invoke, _ := e.Receive(w.b)
		local = append(local, invoke)
	}
	for i, invoke := range local {
		frame, _ := e.Append(nil, invoke, &csta.RequestSystemStatusResponse{SystemStatus: csta.StatusNormal})
		if id, _ := InvokeID(frame); id != ids[i] || invoke == csta.EventInvokeID {
			t.Errorf("invoke %d was taken as %d and answered as %d", ids[i], invoke, id)
		}
	}
}

func TestEndpoint_ResultsAndRejects(t *testing.T) {
	for response, want := range map[string]csta.Message{
		"A203 020104":                      &csta.HoldCallResponse{},
		"A208 020104 3003 020109":          &csta.HoldCallResponse{},
		"A406 020104 810101":               csta.NewError(csta.ErrorOperation, csta.OpServiceNotSupported),
		"A30C 020104 020101 A204 0A020FA0": csta.NewError(csta.ErrorStateIncompatibility, csta.OpGeneric),
	} {
		e := bare()
		_, _ = e.Append(nil, 4, &csta.HoldCall{CallToBeHeld: csta.Connection("7", "12")})
		invoke, message := e.Receive(unhex(t, response))
		var d Decoder
		if m, err := d.Decode(message); err != nil || invoke != 4 || !reflect.DeepEqual(m, want) {
			t.Errorf("%s: invoke %d, %+v, %v", response, invoke, m, err)
		}
		cut, _ := d.Cut(message, true, false)
		if m, err := d.DecodeTemplate(cut.Text, &Values{}); err != nil || !reflect.DeepEqual(m, want) {
			t.Errorf("%s, relayed: %+v, %v", response, m, err)
		}
	}
	e := bare()
	invoke, _ := e.Receive(unhex(t, "A109 020101 02027530 0500"))
	if got, _ := e.Append(nil, invoke, csta.NewError(csta.ErrorOperation, csta.OpServiceNotSupported)); !bytes.Equal(got, unhex(t, "A406 020101 810101")) {
		t.Errorf("an unknown operation was answered with %X", got)
	}
}

func TestTemplate_TranslatesOnlyCallIDs(t *testing.T) {
	// The parameters are out of order, the call ID arrives in pieces, an unknown parameter holds
	// another connection, and the private data looks like one.
	const request = "A13A 020101 020107 3032 A106 3004 80023334 A00A A008 04020000 04020007" +
		"BF6308 6B06 800400000009 9F6403 000007 7E0A A108 6B06 800400000007"
	const want = "A13B 020101 020107 3033 A106 3004 80023334 A006 800400000009" +
		"BF630C 6B0A 80080010000000000007 9F6403 000007 7E0A A108 6B06 800400000007"
	message := unhex(t, request)
	message[1], message[9] = byte(len(message)-2), byte(len(message)-10)
	cut, err := new(Decoder).Cut(message, true, true)
	if err != nil || !reflect.DeepEqual(cut.Calls, []string{"7", "9"}) {
		t.Fatalf("calls %q, %v", cut.Calls, err)
	}
	got, err := bare().AppendTemplate(nil, 1, cut.Text, &Values{IDs: []uint64{9, 1<<52 + 7}})
	if err != nil || !bytes.Equal(got[10:], unhex(t, want)[10:]) {
		t.Errorf("got %X, %v\nwant %s", got, err, want)
	}
}

func TestTemplate_DialledDigits(t *testing.T) {
	event := &csta.DigitsDialedEvent{DialingConnection: csta.Connection("7", "12"), DialingSequence: csta.DeviceID{Value: "471108"}}
	event.MonitorCrossRefID = "3"
	frame, _ := bare().Append(nil, csta.EventInvokeID, event)
	for _, secret := range []bool{false, true} {
		if cut, err := new(Decoder).Cut(frame, true, secret); err != nil || bytes.Contains(cut.Text, []byte("471108")) == secret {
			t.Errorf("secret: %v; template %q, %v", secret, cut.Text, err)
		}
	}
}

func TestSumEvent_IgnoresInvokeIDAndMonitor(t *testing.T) {
	e := bare()
	sum := func(monitor, call string) uint32 {
		event := &csta.HeldEvent{HeldConnection: csta.Connection(call, "12")}
		event.MonitorCrossRefID = monitor
		frame, _ := e.Append(nil, csta.EventInvokeID, event)
		ref, sum, ok := SumEvent(frame)
		if !ok || ref != monitor {
			t.Fatalf("monitor %q, %v", ref, ok)
		}
		return sum
	}
	if a := sum("1", "7"); a != sum("0x0102", "7") || a == sum("1", "8") {
		t.Error("the checksum does not follow the event's content alone")
	}
}

func TestIdentifiers_RoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := rapid.SliceOfN(rapid.SampledFrom([]byte("\x00\x00\x0101xa \xff")), 0, 10).Draw(t, "bytes")
		if text := idText(string(b)); !bytes.Equal(appendID(nil, text), b) {
			t.Fatalf("%x is read as %q", b, text)
		}
		text := rapid.StringMatching(`[0-9a-f-]{1,22}`).Draw(t, "text")
		if got := idText(string(appendID(nil, text))); got != text {
			t.Fatalf("%q comes back as %q", text, got)
		}
	})
}

func TestDeviceNumbers(t *testing.T) {
	e := &Endpoint{Framing: FramingNone, DeviceNumbers: true}
	got, _ := e.Append(nil, 1, &csta.MakeCall{CallingDevice: csta.DeviceID{Value: "200"}, CalledDirectoryNumber: csta.DeviceID{Value: "34"}})
	if want := unhex(t, "A114 020101 02010A 300C 3004 810200C8 3004 80023334"); !bytes.Equal(got, want) {
		t.Errorf("got %X, want %X", got, want)
	}
}

func TestNotice(t *testing.T) {
	for name, want := range map[string]string{
		"EscapeRegisterAbort": "A111 020101 0202016E 3008 A006 040400000009", "IORegisterAbort": "A10F 020101 02020155 3006 040400000009",
	} {
		if got, err := bare().AppendTemplate(nil, 1, Notice(name), &Values{Registration: "9"}); err != nil || !bytes.Equal(got, unhex(t, want)) {
			t.Errorf("%s: %X, %v", name, got, err)
		}
	}
}

// A parameter of a struct in package csta must be bound, unless it is XML.
func TestBindings_CarryEveryField(t *testing.T) {
	lacking := map[string]bool{"MonitorCrossRefID": true, "Security": true, "PrivateEvent.Extensions": true}
	for name, f := range standard().named {
		b := f.binding()
		if b == nil || b.members == nil {
			continue
		}
		bound := map[string]bool{}
		of := reflect.TypeOf(csta.NewMedia(name)).Elem()
		for _, m := range b.members {
			if m.binding != nil {
				bound[of.FieldByIndex(m.path).Name] = true
			}
		}
		for _, field := range reflect.VisibleFields(of) {
			if !field.Anonymous && field.Type != reflect.TypeFor[csta.RawXML]() && !bound[field.Name] && !lacking[field.Name] && !lacking[name+"."+field.Name] {
				t.Errorf("%s.%s has no parameter in layouts/", name, field.Name)
			}
		}
	}
}

func TestTemplate_CallIDsInPrivateData(t *testing.T) {
	// The private data has the connections of calls 7 and 8, of which only the first is selected.
	const request = "A130 020101 020107 3028 A106 3004 80023334 A006 800400000007 7E16 A114 6B08 3006 800400000007 6B08 3006 800400000008"
	d := Decoder{PrivateCall: func(id string) bool { return id == "7" }}
	cut, err := d.Cut(unhex(t, request), true, true)
	if err != nil || !reflect.DeepEqual(cut.Calls, []string{"7"}) {
		t.Fatalf("calls %q, %v", cut.Calls, err)
	}
	got, err := bare().AppendTemplate(nil, 1, cut.Text, &Values{Calls: []string{"0x4001"}})
	if want := unhex(t, "7E14 A112 6B06 3004 80024001 6B08 3006 800400000008"); err != nil || !bytes.HasSuffix(got, want) {
		t.Errorf("got %X, %v\nwant the end %X", got, err, want)
	}
}

func TestTypedNumbers(t *testing.T) {
	e := &Endpoint{Framing: FramingNone, TypedNumbers: true}
	for device, want := range map[string]string{"17891329": "810401110001", "200": "8003323030"} {
		got, _ := e.Append(nil, 1, &csta.SnapshotDevice{SnapshotObject: csta.DeviceID{Value: device}})
		if !bytes.HasSuffix(got, unhex(t, want)) {
			t.Errorf("%s: got %X, want the end %s", device, got, want)
		}
	}
}

func TestBareMessageBeyondTheLimitsCostsOnlyItself(t *testing.T) {
	next := unhex(t, consultation)
	for name, message := range map[string][]byte{
		"length":  append(unhex(t, "A1 83 020000"), make([]byte, 2<<16)...),
		"nesting": append(bytes.Repeat([]byte{0xa1, 0x80}, 100), make([]byte, 200)...),
	} {
		in := bufio.NewReader(bytes.NewReader(append(message, next...)))
		got, err := FramingNone.ReadFrame(in, nil)
		if _, malformed := new(Decoder).Decode(got); err != nil || malformed == nil || len(got) > MaxMessage {
			t.Errorf("%s: read %d bytes with the error %v, and decoded them with %v", name, len(got), err, malformed)
		}
		if got, err := FramingNone.ReadFrame(in, nil); err != nil || !bytes.Equal(got, next) {
			t.Errorf("%s: the next message is %x, %v", name, got, err)
		}
	}
}

func TestNameOfAMalformedMessage(t *testing.T) {
	for message, want := range map[string]string{
		"A1 08 020102 02014D 3000": "SnapshotDeviceData", "A1 08 020102 02014C 3005": "SnapshotCallData",
		"A1 08 020102 020123 3000": "RouteEnd", "A1 08 020102 020122 3000": "RouteUsed",
		"A1 08 020102 020115 3000": "Event", "A1 09 020102 02027530 3005": "Operation30000",
		"A2 7F": "Response", "A3 7F": "CSTAErrorCode", "A1 7F 020102": "",
	} {
		if got := NameOf(unhex(t, message)); got != want {
			t.Errorf("%s is named %q, want %q", message, got, want)
		}
	}
}
