package ciscoapp

import (
	"bytes"
	"encoding/hex"
	"os"
	"strings"
	"testing"
)

// Frames that others typed by hand. They lie beside the server's codec, of which nothing is used here.
func TestVectors(t *testing.T) {
	n := 0
	for file, version := range map[string]uint32{"frames-1byte-tags.txt": 18, "frames-2byte-tags.txt": 20} {
		vectors, err := os.ReadFile("../../../../transport/ged188/testdata/" + file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(vectors)) {
			name, octets, _ := strings.Cut(strings.TrimSpace(line), " ")
			if known().byName[name] == nil { // the guide has no table of it
				continue
			}
			frame, err := hex.DecodeString(octets)
			if err != nil {
				t.Fatal(err)
			}
			m, err := readMessage(bytes.NewReader(frame), version)
			if err != nil || m.Name != name {
				t.Errorf("%s of version %d is read as %q: %v", name, version, m.Name, err)
				continue
			}
			if again, err := m.encode(version); err != nil || !bytes.Equal(again, frame) {
				t.Errorf("%s of version %d\nis    %x\nnot   %x (%v)", m.Name, version, again, frame, err)
			}
			n++
		}
	}
	if n < 100 {
		t.Errorf("%d vectors were read", n)
	}
}

// Frames whose bytes were counted by hand from the guide's tables.
func TestFrames(t *testing.T) {
	open := func(version, services uint32) Message {
		return Message{
			Name: "OPEN_REQ",
			Numbers: map[string]uint32{
				"InvokeID": 1, "VersionNumber": version, "IdleTimeout": 80, "PeripheralID": nobody, "ServiceRequested": services, "CallMsgMask": 0x7fff,
			},
			Floating: []Field{Text(tagClientID, "app"), {Tag: tagPassword}},
		}
	}
	for _, c := range []struct {
		version uint32
		m       Message
		frame   string
	}{
		{14, Message{Name: "HEARTBEAT_REQ", Numbers: map[string]uint32{"InvokeID": 2}}, "00000004 00000005 00000002"},
		{14, Message{Name: "FAILURE_EVENT", Numbers: map[string]uint32{"StatusCode": 15}}, "00000004 00000002 0000000f"},
		{24, Message{Name: "STANDBY_ACTIVE_EVENT"}, "00000000 00000115"},
		{24, open(24, 0x02000010), `00000038 00000003 00000001 00000018 00000050 ffffffff 02000010 00007fff 00000000 00000000
			00000000 00000000 00000000 0001 0004 61707000 0002 0000`},
		{14, open(14, 0x10), `00000034 00000003 00000001 0000000e 00000050 ffffffff 00000010 00007fff 00000000 00000000
			00000000 00000000 00000000 01 04 61707000 02 00`},
		{24, Message{Name: "OPEN_CONF", Numbers: map[string]uint32{
			"InvokeID": 1, "ServiceGranted": 0x02000010, "ICMTime": 0x6553f100, "PeripheralOnline": 1, "PeripheralType": 17, "AgentState": 9, "SessionType": 2,
		}}, "00000020 00000004 00000001 02000010 00000000 00000000 6553f100 0001 0011 0009 00000000 0002"},
		{20, Message{Name: "SYSTEM_EVENT", Numbers: map[string]uint32{
			"ICMTime": 0x6553f100, "SystemEventID": 4, "SystemEventArg1": 5000, "EventDevType": 0xffff,
		}, Floating: []Field{Text(tagText, "link down")}}, `00000028 0000001f 00000000 6553f100 00000004 00001388 00000000 00000000 ffff
			0007 000a 6c696e6b20646f776e00`},
	} {
		want := strings.Join(strings.Fields(c.frame), "")
		if got, err := c.m.encode(c.version); err != nil || hex.EncodeToString(got) != want {
			t.Errorf("%s of version %d\nis   %x (%v)\nnot  %s", c.m.Name, c.version, got, err, want)
		}
	}
}

// Bytes of fixed parts, as the guide gives them, in versions 14, 19, 20 and 24.
func TestFixedParts(t *testing.T) {
	for name, want := range map[string][4]int{
		"OPEN_REQ": {44, 44, 44, 44}, "OPEN_CONF": {26, 30, 30, 32}, "SYSTEM_EVENT": {26, 26, 26, 26}, "AGENT_STATE_EVENT": {58, 62, 62, 62},
		"BEGIN_CALL_EVENT": {26, 26, 26, 26}, "END_CALL_EVENT": {16, 16, 16, 16}, "CALL_DATA_UPDATE_EVENT": {40, 40, 40, 40},
		"CALL_DELIVERED_EVENT": {54, 54, 54, 54}, "CALL_ESTABLISHED_EVENT": {50, 50, 50, 50}, "SET_AGENT_STATE_REQ": {21, 21, 21, 21},
		"CALL_TRANSFERRED_EVENT": {46, 46, 46, 46}, "QUERY_DEVICE_INFO_REQ": {10, 10, 10, 10}, "SNAPSHOT_CALL_CONF": {16, 16, 16, 16},
	} {
		for i, version := range []uint32{14, 19, 20, 24} {
			if frame, err := (Message{Name: name}).encode(version); err != nil || len(frame)-header != want[i] {
				t.Errorf("%s of version %d has %d bytes, and %d in the guide (%v)", name, version, len(frame)-header, want[i], err)
			}
		}
	}
}

func TestWrongMessagesAreFound(t *testing.T) {
	for name, c := range map[string]struct {
		version uint32
		frame   string
	}{
		"too long":                     {14, "00003200 00000005"},
		"unknown":                      {24, "00000000 00000009 00"},
		"above the version":            {20, "00000000 00000115"},
		"fixed part too short":         {14, "00000003 00000005 000000"},
		"DepartmentID is missing":      {19, "0000001a 00000004" + strings.Repeat("00", 26)},
		"half a field":                 {14, "00000005 00000005 00000001 07"},
		"field longer than message":    {14, "00000007 00000005 00000001 070200"},
		"one-byte tags in version 20":  {20, "0000000a 00000005 00000001 01 04 61707000"},
		"two-byte tags in version  19": {19, "0000000c 00000005 00000001 0001 0004 61707000"},
	} {
		frame, err := hex.DecodeString(strings.ReplaceAll(c.frame, " ", ""))
		if err != nil {
			t.Fatal(name, err)
		}
		if m, err := readMessage(bytes.NewReader(frame), c.version); err == nil && len(m.complaints(c.version)) == 0 {
			t.Errorf("%s: taken for %+v", name, m)
		}
	}
	text := Text(tagText, "online")
	for name, m := range map[string]Message{
		"field of another message": {Name: "HEARTBEAT_CONF", Floating: []Field{text}},
		"no NUL":                   {Name: "SYSTEM_EVENT", Floating: []Field{{tagText, []byte("online")}}},
		"NUL inside":               {Name: "SYSTEM_EVENT", Floating: []Field{Text(tagText, "on\x00line")}},
		"two NULs":                 {Name: "END_CALL_EVENT", Floating: []Field{Text(tagConnection, "1000\x00")}},
		"twice":                    {Name: "SYSTEM_EVENT", Floating: []Field{text, text}},
		"text too short":           {Name: "SYSTEM_EVENT", Floating: []Field{Text(tagText, "up")}},
		"no connection":            {Name: "END_CALL_EVENT", Numbers: map[string]uint32{"ConnCallID": 7}},
		"wrong counter": {Name: "BEGIN_CALL_EVENT", Numbers: map[string]uint32{"ConnCallID": 7, "NumNamedVars": 1, "NumNamedArrays": 0},
			Floating: []Field{Text(tagConnection, "1000")}},
		"above the version": {Name: "SNAPSHOT_CALL_CONF", Floating: []Field{{294, nil}}},
	} {
		if len(m.complaints(20)) == 0 {
			t.Errorf("%s: nobody complains of %+v", name, m)
		}
	}
	for _, right := range []Field{text, Text(tagText, "1000\x00")} {
		if all := (Message{Name: "SYSTEM_EVENT", Floating: []Field{right}}).complaints(14); len(all) > 0 {
			t.Errorf("a right message: %v", all)
		}
	}
}
