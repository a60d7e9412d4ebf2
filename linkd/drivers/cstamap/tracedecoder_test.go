package cstamap

import (
	"encoding/hex"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/csta"
)

const (
	outside = "+49301234589"
	written = "geheim4711"
)

// planted is a child of a message with something in it that not everybody may see, by its kind
// in the codec's list of the schema.
func planted(name, kind string) string {
	device := outside
	sub := map[string]string{
		"dev": device, "subj": "<deviceIdentifier>" + device + "</deviceIdentifier>", "redir": "<numberDialed>" + device + "</numberDialed>",
		"conn": "<callID>77</callID><deviceID>" + device + "</deviceID>", "dest": "<device>" + device + "</device>",
		"monitorObject": "<deviceObject>" + device + "</deviceObject>", "hex": hex.EncodeToString([]byte(written)),
		"data": "<string>" + hex.EncodeToString([]byte(written)) + "</string>", "raw": "<vendor><their>" + written + "</their></vendor>",
		"private": "<private><their>" + written + "</their></private>", "security": "<securityInfo><their>" + written + "</their></securityInfo>",
		"conns":           "<connectionListItem><newConnection><callID>77</callID><deviceID>" + device + "</deviceID></newConnection><endpoint><deviceID>" + device + "</deviceID></endpoint></connectionListItem>",
		"forwards":        "<forwardListItem><forwardDN>" + device + "</forwardDN></forwardListItem>",
		"deviceSnapshot":  "<snapshotData><snapshotDeviceResponseInfo><endpointDevice><deviceIdentifier>" + device + "</deviceIdentifier></endpointDevice></snapshotDeviceResponseInfo></snapshotData>",
		"callSnapshot":    "<snapshotData><snapshotCallResponseInfo><deviceOnCall><deviceIdentifier>" + device + "</deviceIdentifier></deviceOnCall></snapshotCallResponseInfo></snapshotData>",
		"applicationInfo": "<applicationID>app</applicationID><applicationSpecificInfo><SessionLoginInfo><password>" + written + "</password></SessionLoginInfo></applicationSpecificInfo>",
	}[kind]
	if kind == "text" && slices.Contains([]string{"charactersToSend", "digitGeneratedList", "subjectOfCall", "reason", "message"}, name) {
		sub = written
	}
	if sub == "" {
		return ""
	}
	return fmt.Sprintf("<%s>%s</%s>", name, sub, name)
}

// Whatever message it is in, a number outside and what somebody wrote or sent are hidden unless
// they are asked for; passwords always.
func TestSaidHides(t *testing.T) {
	schema, err := os.ReadFile("../../../transport/csta/testdata/schema.txt")
	if err != nil {
		t.Fatal(err)
	}
	own := func(id string) string { return map[string]string{"1000": id}[id] }
	hidden := 0
	for line := range strings.SplitSeq(string(schema), "\n") {
		line, _, _ = strings.Cut(line, "#")
		root, rest, ok := strings.Cut(line, ":")
		if !ok {
			continue
		}
		for child := range strings.FieldsSeq(rest) {
			name, kind, _ := strings.Cut(strings.TrimSuffix(child, "+6"), ":")
			xml := planted(name, kind)
			if xml == "" {
				continue
			}
			frame, err := csta.AppendFrame(nil, 7, []byte("<"+root+">"+xml+"</"+root+">"))
			if err != nil {
				t.Fatal(err)
			}
			m := TraceDecoder.Read(frame)
			if m.Name != root || len(m.Fields) == 0 {
				t.Fatalf("%s: read %+v", xml, m)
			}
			all := fmt.Sprint(m.Line(trace.Mask{Own: own}))
			shown := ""
			for _, f := range m.Fields {
				all += "\n" + trace.Mask{Own: own}.Show(f)
				shown += "\n" + trace.Mask{Own: own, Numbers: true}.Show(f)
			}
			for _, no := range []string{outside, outside[1:], written, hex.EncodeToString([]byte(written))} {
				if strings.Contains(all, no) {
					t.Errorf("%s shows %s of %s", root, no, xml)
				}
			}
			hidden++
			password := slices.Contains([]string{"password", "agentPassword", "authCode", "accountCode", "applicationInfo", "charactersToSend", "digitGeneratedList"}, name) ||
				strings.Contains(xml, "<securityInfo>")
			if is := strings.Contains(shown, outside) || strings.Contains(shown, written); is == password {
				t.Errorf("%s with %s asked for: %s", root, xml, shown)
			}
		}
	}
	if hidden < 200 {
		t.Errorf("tried %d values only", hidden)
	}
}

func TestSaidInOneLine(t *testing.T) {
	mask := trace.Mask{Own: func(id string) string { return map[bool]string{true: id}[len(id) == 4] }}
	for file, want := range map[string]string{
		"DeliveredEvent":         "77 1001 calling •••00, called 7000, redirected from 7000, state alerting, user data (23 bytes), cause distributed",
		"ConnectionClearedEvent": "77 1000 state null, cause switchingFunctionTerminated",
		"MakeCall":               "- 1000 called 7000",
		"CSTAErrorCode":          "- - refused: invalidConnectionState",
		"TransferCall":           "77 1001 with call 78",
		"SetAgentState":          "- 1000 agent loggedOn, agent ID 4711",
		"SystemStatus":           "- - status normal",
	} {
		xml, err := os.ReadFile("../../../transport/csta/testdata/handmade/" + file + ".xml")
		if err != nil {
			t.Fatal(err)
		}
		frame, err := csta.AppendFrame(nil, 7, xml)
		if err != nil {
			t.Fatal(err)
		}
		l := TraceDecoder.Read(frame).Line(mask)
		or := func(s string) string { return map[bool]string{true: "-", false: s}[s == ""] }
		if got := or(l.Call) + " " + or(l.Device) + " " + l.Text; got != want {
			t.Errorf("%s: %s, want %s", file, got, want)
		}
	}
}

// Frames that were written together are told apart, whatever stands in them.
func TestSaidCutsFrames(t *testing.T) {
	var octets []byte
	for _, invoke := range []uint16{1, csta.EventInvokeID, 8999} {
		octets, _ = csta.AppendFrame(octets, invoke, []byte("<SystemStatus/>"))
	}
	var got []uint32
	TraceDecoder.Messages(append(octets, "\x00\x00\xff\xff0003rest"...), func(frame []byte, number uint32) { got = append(got, number, uint32(len(frame))) })
	if want := []uint32{1, 23, 0, 23, 8999, 23, 3, 12}; !slices.Equal(got, want) {
		t.Errorf("numbers and lengths %v, want %v", got, want)
	}
	for _, bad := range []string{"", "\x00", "\x00\x00\x00\x000001<a>", "\x00\x00\x00\x0b0001<a>"} {
		TraceDecoder.Messages([]byte(bad), func(frame []byte, _ uint32) {
			if m := TraceDecoder.Read(frame); m.Name != "unreadable" || len(m.Fields) > 0 {
				t.Errorf("%q: %+v", bad, m)
			}
		})
	}
}
