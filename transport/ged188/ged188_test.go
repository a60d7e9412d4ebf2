package ged188

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"strconv"
	"strings"
	"testing"
)

func lines(t testing.TB, file string) [][]string {
	t.Helper()
	text, err := os.ReadFile("testdata/" + file)
	if err != nil {
		t.Fatal(err)
	}
	var all [][]string
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) > 0 && f[0] != "#" {
			all = append(all, f)
		}
	}
	return all
}

func octets(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func read(frame []byte, v Version) (*Message, error) {
	typ, body, err := ReadFrame(bufio.NewReader(bytes.NewReader(frame)), nil)
	if err != nil {
		return nil, err
	}
	return Decode(typ, body, v)
}

// Frames that others typed by hand are written again as they were.
func TestFrames(t *testing.T) {
	for file, of := range map[string]Version{"frames-1byte-tags.txt": 18, "frames-2byte-tags.txt": 20} {
		for _, l := range lines(t, file) {
			v := of
			frame := octets(t, l[1])
			m, err := read(frame, v)
			if err != nil {
				t.Errorf("%s: %s: %v", file, l[0], err)
				continue
			}
			if m.Type == TypeOpenReq {
				v = m.Fixed.(*OpenReq).VersionNumber
			}
			again, err := Append(nil, v, m.Type, m.Fixed, m.Fields...)
			if err != nil || !bytes.Equal(again, frame) || m.Type.String() != l[0] {
				t.Errorf("%s: %s became %s, %v:\n%x\nwant\n%x", file, l[0], m.Type, err, again, frame)
			}
		}
	}
}

// The sizes and the order of the fields of all fixed parts are those of the table.
func TestFixedParts(t *testing.T) {
	for _, v := range []Version{14, 18, 19, 20, 24, 25} {
		known := make(map[Type]bool)
		for _, l := range lines(t, "fixed-parts.txt") {
			n, _ := strconv.Atoi(l[0])
			known[Type(n)] = true
			var sizes []int
			length := 0
			for _, f := range l[2:] {
				f, since, _ := strings.Cut(f, "+")
				_, size, _ := strings.Cut(f, ":")
				s, from := 4, 0
				_, _ = fmt.Sscan(size, &s)
				_, _ = fmt.Sscan(since, &from)
				if v >= Version(from) {
					sizes = append(sizes, s)
					length += s
				}
			}
			got, ok := Type(n).Length(v)
			if !ok || got != length || Type(n).String() != l[1] {
				t.Errorf("version %d: %s has %d octets, %v; want %s with %d", v, Type(n), got, ok, l[1], length)
			}
			var have []int
			for _, f := range forms[Type(n)].fields {
				if v >= f.since {
					have = append(have, f.size)
				}
			}
			if !reflect.DeepEqual(have, sizes) {
				t.Errorf("version %d: fields of %s: %v, want %v", v, l[1], have, sizes)
			}
		}
		for typ := range forms {
			if _, ok := typ.Length(v); ok && !known[typ] && typ < TypeStandbyActiveEvent {
				t.Errorf("%s isn't in the table", typ)
			}
		}
	}
}

// Frames typed from the guide's tables.
func TestTyped(t *testing.T) {
	mask := uint32(ServiceActiveStandby | ServiceAllEvents)
	open := &OpenReq{InvokeID: 1, VersionNumber: 24, IdleTimeout: 80, PeripheralID: None, ServiceRequested: mask, CallMsgMask: 0x7fff}
	old := *open
	old.VersionNumber, old.ServiceRequested = 14, ServiceAllEvents
	app := []Field{Text(TagClientID, "app"), {TagClientPassword, nil}}
	for _, c := range []struct {
		v      Version
		typ    Type
		fixed  any
		fields []Field
		want   string
	}{
		{14, TypeHeartbeatReq, &Invoke{2}, nil, "00000004 00000005 00000002"},
		{14, TypeFailureConf, &FailureConf{1, ServerOffline}, nil, "00000008 00000001 00000001 0000000f"},
		{25, TypeFailureEvent, &FailureEvent{ServerOffline}, nil, "00000004 00000002 0000000f"},
		{24, TypeStandbyActiveEvent, &Empty{}, nil, "00000000 00000115"},
		{24, TypeOpenReq, open, app, "00000038 00000003 00000001 00000018 00000050 ffffffff 02000010 00007fff 00000000 00000000 00000000 00000000 00000000 0001 0004 61707000 0002 0000"},
		{14, TypeOpenReq, &old, app, "00000034 00000003 00000001 0000000e 00000050 ffffffff 00000010 00007fff 00000000 00000000 00000000 00000000 00000000 01 04 61707000 02 00"},
		{24, TypeOpenConf, &OpenConf{InvokeID: 1, ServiceGranted: mask, ICMTime: 0x6553f100, PeripheralOnline: 1, PeripheralType: 17, AgentState: AgentUnknown, SessionType: SessionStandby}, nil,
			"00000020 00000004 00000001 02000010 00000000 00000000 6553f100 0001 0011 0009 00000000 0002"},
		{20, TypeSystemEvent, &SystemEvent{ICMTime: 0x6553f100, SystemEventID: PeripheralOffline, SystemEventArg1: 5000, EventDeviceType: None16}, []Field{Text(TagText, "link down")},
			"00000028 0000001f 00000000 6553f100 00000004 00001388 00000000 00000000 ffff 0007 000a 6c696e6b20646f776e00"},
	} {
		got, err := Append([]byte("before"), c.v, c.typ, c.fixed, c.fields...)
		want := octets(t, c.want)
		if err != nil || !bytes.Equal(got[6:], want) {
			t.Errorf("%s: %x, %v; want %x", c.typ, got[6:], err, want)
		}
		m, err := read(want, c.v)
		if err != nil || !reflect.DeepEqual(m.Fixed, c.fixed) || len(m.Fields) != len(c.fields) {
			t.Errorf("%s read: %+v, %v", c.typ, m, err)
		}
	}
}

// What can't be read gets the status that the guide has for it.
func TestRefusals(t *testing.T) {
	frame := func(v Version, fields ...Field) []byte {
		b, err := Append(nil, MaxVersion, TypeOpenReq, &OpenReq{InvokeID: 7, VersionNumber: v}, fields...)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	long := []byte("0000") // a field of 65 octets
	for name, c := range map[string]struct {
		frame []byte
		v     Version
		want  Status
	}{
		"old":                 {frame(12), 0, InvalidVersion},
		"new":                 {frame(26), 0, InvalidVersion},
		"no such message":     {octets(t, "00000000 00000fff"), 20, InvalidMessageType},
		"of a later version":  {octets(t, "00000000 00000115"), 20, InvalidTypeForVersion},
		"short":               {octets(t, "00000006 00000007 00000001 0000"), 20, BadMessageFormat},
		"half a field":        {octets(t, "00000007 00000005 00000001 000100"), 20, BadMessageFormat},
		"a field of too much": {octets(t, "0000000a 00000005 00000001 0007 0003 6100"), 20, BadMessageFormat},
		"a long field":        {append(octets(t, "00000071 00000003 00000001 00000014"+strings.Repeat("00", 36)+"0001 0041"), bytes.Repeat(long, 17)[:65]...), 20, InvalidFieldLength},
		"not its field":       {frame(20, Text(TagANI, "1")), 20, InvalidTagForType},
		"endless":             {octets(t, "04000000 05000000"), 20, BadMessageFormat},
	} {
		_, err := read(c.frame, c.v)
		var e *Error
		if !errors.As(err, &e) || e.Status != c.want {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
	if m, err := read(frame(20, Field{9999, []byte("?")}, Text(TagClientID, "a")), 0); err != nil || len(m.Fields) != 1 {
		t.Errorf("a field that nobody knows: %v, %v", m, err)
	}
}

func TestWrites(t *testing.T) {
	if b, err := Append(nil, 19, TypeHeartbeatConf, &Invoke{1}, Text(Tag(294), "x")); err != nil || len(b) != 12 {
		t.Errorf("a field of a later version: %x, %v", b, err)
	}
	for name, write := range map[string]func() ([]byte, error){
		"later message": func() ([]byte, error) { return Append([]byte{1}, 23, TypeStandbyActiveEvent, &Empty{}) },
		"other struct":  func() ([]byte, error) { return Append([]byte{1}, 23, TypeOpenConf, &Empty{}) },
		"long field": func() ([]byte, error) {
			return Append([]byte{1}, 23, TypeFailureEvent, &FailureEvent{}, Text(TagANI, strings.Repeat("1", 40)))
		},
		"long message": func() ([]byte, error) {
			return Append([]byte{1}, 23, TypeFailureEvent, &FailureEvent{}, bytesOf(60)...)
		},
	} {
		if b, err := write(); err == nil || len(b) != 1 {
			t.Errorf("%s: %x, %v", name, b, err)
		}
	}
}

func bytesOf(n int) (f []Field) {
	for range n {
		f = append(f, Text(TagText, strings.Repeat("x", 250)))
	}
	return f
}

func TestVariables(t *testing.T) {
	f := Fields{NamedVariable("user.a", "1"), Text(TagANI, "5"), NamedArray("user.b", 3, "x"), {TagNamedArray, nil}, {TagNamedVariable, []byte("no end")}}
	want := []Variable{{Name: "user.a", Value: "1"}, {Name: "user.b", Value: "x", Array: true, Index: 3}, {Name: "no end"}}
	if got := f.Variables(); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
	if f.Text(TagANI) != "5" || f.Text(TagDNIS) != "" {
		t.Error(f)
	}
}

func TestReadFrame(t *testing.T) {
	whole := octets(t, "00000004 00000005 00000002")
	for n := range whole {
		_, _, err := ReadFrame(bufio.NewReader(bytes.NewReader(whole[:n])), nil)
		if n == 0 && err != io.EOF || n > 0 && err != io.ErrUnexpectedEOF {
			t.Errorf("%d octets: %v", n, err)
		}
	}
}

// What was read can be written, and is the same when it is read again.
func FuzzDecode(f *testing.F) {
	for _, file := range []string{"frames-1byte-tags.txt", "frames-2byte-tags.txt"} {
		for _, l := range lines(f, file) {
			f.Add(octets(f, l[1]), uint8(18))
		}
	}
	f.Fuzz(func(t *testing.T, frame []byte, version uint8) {
		v := Version(version)
		m, err := read(frame, v)
		if err != nil {
			return
		}
		if o, ok := m.Fixed.(*OpenReq); ok {
			v = o.VersionNumber
		}
		written, err := Append(nil, v, m.Type, m.Fixed, m.Fields...)
		if err != nil {
			t.Fatalf("%s was read and can't be written: %v", m.Type, err)
		}
		if again, err := read(written, v); err != nil || !reflect.DeepEqual(again, m) {
			t.Errorf("%+v, %v; was %+v", again, err, m)
		}
		m.Variables()
	})
}
