package asterisk

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/ami"
)

// rewritten is a recording with some header values replaced.
func rewritten(t *testing.T, name string, change func(m *ami.Message, h *ami.Header)) []*ami.Message {
	t.Helper()
	events, _, _ := recorded(t, name)
	for _, m := range events {
		for i := range m.Headers {
			change(m, &m.Headers[i])
		}
	}
	return events
}

// callEvents plays events, and returns the call events that they produce.
func callEvents(events []*ami.Message, p *pbxModel) (all []*fsmpb.CallEvent) {
	p.Emit = func(f *fsmpb.Fact) {
		if e := f.GetCall(); e != nil {
			all = append(all, e)
		}
	}
	for _, m := range events {
		p.Take(m)
	}
	return all
}

// Every recording produces the same facts whichever state a trunk's channel driver starts in.
func TestAnyFirstState(t *testing.T) {
	changed := 0
	for name, want := range expected {
		for _, first := range []string{"Down", "Pre-ring", "Rsrvd"} {
			original, _, _ := recorded(t, name)
			var events []*ami.Message
			for _, m := range original {
				if m.Event() != "Newchannel" || m.Get("ChannelStateDesc") != "Ring" || endpointOf(m.Get("Channel")) == "" {
					events = append(events, m)
					continue
				}
				changed++
				born, ring := &ami.Message{Headers: slices.Clone(m.Headers)}, &ami.Message{Headers: slices.Clone(m.Headers)}
				ring.Headers[0].Value = "Newstate"
				for i, h := range born.Headers {
					switch {
					case h.Key == "ChannelStateDesc":
						born.Headers[i].Value = first
					case h.Key == "Exten" && first != "Down": // digits and caller ID arrive later
						born.Headers[i].Value = "s"
					case h.Key == "CallerIDNum" && first != "Down":
						born.Headers[i].Value = ""
					}
				}
				events = append(events, born, ring)
			}
			if told := play(t, events); !slices.Equal(told, words(want)) {
				t.Errorf("%s, starting %s:\n%s", name, first, strings.Join(told, "\n"))
			}
		}
	}
	if changed < 150 {
		t.Errorf("only %d callers", changed)
	}
}

// With every phone behind a named endpoint and every queue named, clients receive the same facts.
func TestAliasesChangeNothing(t *testing.T) {
	saved := maps.Clone(aliases)
	t.Cleanup(func() { aliases = saved })
	for _, dn := range []string{"1001", "1002", "1003", "1004", "1010", "1011", "1012", "7001", "7002", "7003"} {
		aliases[dn] = append(slices.Clone(aliases[dn]), "x-"+dn)
	}
	for name, want := range expected {
		if name == "device-states" {
			continue // both endpoints of 1004 would be known; see TestServiceOfTwoEndpoints
		}
		events := rewritten(t, name, func(_ *ami.Message, h *ami.Header) {
			if tech, rest, _ := strings.Cut(h.Value, "/"); strings.HasSuffix(h.Key, "Channel") && tech == "PJSIP" && len(rest) > 4 && slices.Contains(aliases[rest[:4]], "x-"+rest[:4]) {
				h.Value = "PJSIP/x-" + rest
			} else if h.Key == "Queue" && slices.Contains(aliases[h.Value], "x-"+h.Value) && name != "queue-pause" {
				h.Value = "x-" + h.Value
			}
		})
		if told := play(t, events); !slices.Equal(told, words(want)) {
			t.Errorf("%s:\n%s", name, strings.Join(told, "\n"))
		}
	}
}

// A DN is in service while any of its endpoints is registered, and is called there.
func TestServiceOfTwoEndpoints(t *testing.T) {
	s := newScene(t)
	for _, x := range []struct{ endpoint, state, told, dial string }{
		{"991002", "NOT_INUSE", "", "PJSIP/1002"},
		{"1002", "UNAVAILABLE", "", "PJSIP/991002"},
		{"991002", "UNAVAILABLE", "out_of_service 1002", "PJSIP/1002"},
		{"991002", "INUSE", "back_in_service 1002", "PJSIP/991002"},
	} {
		s.told = nil
		s.p.Take(message("DeviceStateChange", map[string]string{"Device": "PJSIP/" + x.endpoint, "State": x.state}))
		if told, dial := strings.Join(s.told, ", "), s.p.dialString("1002"); told != x.told || dial != x.dial {
			t.Errorf("%s %s: %q, called at %s", x.endpoint, x.state, told, dial)
		}
	}
}

// An alias that is configured during a call gives the call to its DN.
func TestAliasAddedDuringACall(t *testing.T) {
	events, _, _ := recorded(t, "app-calls-outside")
	names, saved := everybody, aliases
	aliases = nil
	p := loadModel(before(t), names, nobody)
	for _, m := range events[:slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == "HangupRequest" })] {
		p.Take(m)
	}
	aliases = saved
	if calls := p.Snapshot("1002").Calls; len(calls) != 1 || calls[0].State != fsmpb.ConnectionState_CONNECTED || len(calls[0].Parties) != 2 {
		t.Errorf("%v", calls)
	}
}

// A pickup is the same without its Pickup event, which a pickup by Replaces does not have.
func TestPickupWithoutItsEvent(t *testing.T) {
	for _, name := range []string{"call-pickup", "ring-group-pickup"} {
		events, _, _ := recorded(t, name)
		told := play(t, slices.DeleteFunc(events, func(m *ami.Message) bool { return m.Event() == "Pickup" }))
		if !slices.Equal(told, words(expected[name])) {
			t.Errorf("%s:\n%s", name, strings.Join(told, "\n"))
		}
	}
}

// The numbers in the last Established event of a recording.
func TestCallingAndCalled(t *testing.T) {
	for name, want := range map[string]string{
		"click-to-call-by-local": "1003>5550142", "dialler-calls-customer": "5550142>7001", "trunk-dialled-in-subroutine": "1003>5550242",
		"trunk-named-by-number": "5550177>1001", "chan-sip-trunk-to-queue": "5550177>7001", "menu-to-queue": "5550177>5559000",
		"originate-local": "1010>1011",
	} {
		events, _, _ := recorded(t, name)
		got := ""
		for _, e := range callEvents(events, loadModel(before(t), everybody, nobody)) {
			if e.Type == fsmpb.EventType_ESTABLISHED {
				got = e.Calling.Id + ">" + e.Called.Id
			}
		}
		if got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

// A caller's name arrives as text, whatever the network put into it.
func TestCallerName(t *testing.T) {
	for name, want := range map[string][2]string{ // the variable, and the element's content
		"Pat Caller":              {"Pat Caller", "Pat Caller"},
		"<b>Müller & Söhne</b>":   {"<b>Müller & Söhne</b>", "&lt;b&gt;Müller &amp; Söhne&lt;/b&gt;"},
		"a\x01b\xffc":             {"ab\uFFFDc", "ab\uFFFDc"},
		strings.Repeat("ä", 1000): {strings.Repeat("ä", 80), strings.Repeat("ä", 80)},
		"5550177":                 {},
	} {
		events := rewritten(t, "chan-sip-missed-call", func(_ *ami.Message, h *ami.Header) {
			if h.Value == "Pat Caller" {
				h.Value = name
			}
		})
		e := callEvents(events, loadModel(before(t), everybody, nobody))[0]
		var got [2]string
		if e.Private != nil {
			got = [2]string{string(e.Data.Variables[0].Value), string(cstamap.Extensions(e.Private).PrivateData.Private)}
			want[1] = `<callingName xmlns="urn:holdline:asterisk">` + want[1] + "</callingName>"
		}
		if e.Type != fsmpb.EventType_DELIVERED || got != want {
			t.Errorf("%.20q: %v with %q", name, e.Type, got)
		}
	}
}

// Two external parties with one number stay two when their calls are joined.
func TestSameNumberTwiceInACall(t *testing.T) {
	events := rewritten(t, "transfer-attended-phone", func(_ *ami.Message, h *ami.Header) {
		switch {
		case strings.HasSuffix(h.Key, "Channel"):
			h.Value = strings.Replace(h.Value, "PJSIP/1002-", "PJSIP/trunk-", 1)
		case h.Value == "1002" || h.Value == "5550100":
			h.Value = "anonymous"
		}
	})
	told := play(t, events)
	i := slices.IndexFunc(told, func(line string) bool { return strings.HasPrefix(line, "transferred") })
	if i < 0 || !strings.Contains(told[i], "[anonymous connected] [anonymous-0000") || len(told) != i+3 {
		t.Errorf("%s", strings.Join(told, "\n"))
	}
}

// The channel that a DeflectCall redirects is the one that the call rings for.
func TestDeflectFindsTheCaller(t *testing.T) {
	for name, want := range map[string]string{
		"outbound-transfer-to-queue": "PJSIP/carrier-a-00000060", "dialler-calls-customer": "PJSIP/carrier-a-00000049",
		"chan-sip-trunk-to-queue": "SIP/oldcarrier",
	} {
		events, _, _ := recorded(t, name)
		p := loadModel(before(t), everybody, nobody)
		for _, m := range events {
			if p.Take(m); len(p.Snapshot("1001").Calls) > 0 {
				break
			}
		}
		for _, device := range []string{"1001", "7001"} {
			task := &softswitch.Task{Request: &driver.Request{
				Params: &fsmpb.Request{Service: fsmpb.Service_DEFLECT_CALL, Destination: "1004"},
				First:  &fsmpb.SwitchConn{Call: p.Snapshot("1001").Calls[0].Call, Device: device},
			}}
			if caller, err := task.Deflected(p.Graph); err != nil || !strings.HasPrefix(caller.Name, want) {
				t.Errorf("%s at %s: %v %v", name, device, caller, err)
			}
		}
	}
}

func TestNewMember(t *testing.T) {
	freePBX := &Settings{MemberInterface: "Local/{dn}@from-queue/n", MemberStateInterface: "hint:{dn}@ext-local"}
	p := loadModel(before(t), everybody, nobody)
	p.Take(message("DeviceStateChange", map[string]string{"Device": "PJSIP/acme-desk-7", "State": "NOT_INUSE"}))
	for _, x := range []struct {
		dn   string
		own  *Settings
		want string
	}{
		{"1003", &Settings{}, "PJSIP/1003 PJSIP/1003"},
		{"1051", &Settings{}, "PJSIP/acme-desk-7 PJSIP/acme-desk-7"},
		{"1014", &Settings{}, "Local/1014@from-internal/n PJSIP/1014"}, // as in its other queue
		{"1051", freePBX, "Local/1051@from-queue/n hint:1051@ext-local"},
	} {
		if interf, state := p.newMember(x.dn, x.own); fmt.Sprint(interf, " ", state) != x.want {
			t.Errorf("%s joins as %s, %s; want %s", x.dn, interf, state, x.want)
		}
	}
	for value, ok := range map[string]bool{"Local/{dn}@q/n": true, "Local/1001@q": false, "{dn}": false, "PJSIP/{dn}&PJSIP/1": false} {
		if err := setting.Read([]*fsmpb.Option{{Name: "ami_member_interface", Value: value}}, new(Settings)); (err == nil) != ok {
			t.Errorf("member_interface %q: %v", value, err)
		}
	}
}

// Asterisk sends Hangup when a channel is freed, which under load can be after the rest of the call
// has ended. The cancelled endpoint then neither rings again nor makes a resync replace the model.
func TestLateHangupOfCancelledEndpoint(t *testing.T) {
	events, _, _ := recorded(t, "desk-and-app-desk-answers")
	i := slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == "Hangup" })
	late := append(slices.Delete(slices.Clone(events), i, i+1), events[i])
	if told := play(t, late); !slices.Equal(told, words(expected["desk-and-app-desk-answers"])) {
		t.Errorf("%s", strings.Join(told, "\n"))
	}
	live, x := loadModel(before(t), everybody, nobody), newPBX(before(t))
	for j, m := range events[:i+1] {
		if x.event(m); j != i {
			live.Take(m)
		}
	}
	listed := loadModel(x.lists(nil), everybody, nobody)
	if first, second := live.AgreesWith(listed.Graph), live.AgreesWith(listed.Graph); !first || second {
		t.Errorf("the lists confirm the picture: %t at first, %t the second time", first, second)
	}
}

// Asterisk completes a transfer that overtakes the consultation's BridgeEnter by a masquerade. The
// events of the two threads arrive in any order.
func TestTransferOvertakesBridge(t *testing.T) {
	const name = "transfer-before-bridge"
	events, _, _ := recorded(t, name)
	at := slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == "AttendedTransfer" })
	transfer, leave, enter := events[at], events[at+1], events[at+2]
	for i, order := range [][]*ami.Message{{transfer, leave, enter}, {transfer, enter, leave}, {enter, transfer, leave}} {
		s := newScene(t)
		for _, m := range slices.Concat(events[:at], order) {
			s.p.Take(m)
		}
		if c := s.p.Channels[transfer.Get("TransfereeUniqueid")]; c.Bridge != enter.Get("BridgeUniqueid") {
			t.Errorf("order %d: the transferee is in bridge %q", i, c.Bridge)
		}
		for _, m := range events[at+3:] {
			s.p.Take(m)
		}
		if s.over(); !slices.Equal(s.told, words(expected[name])) {
			t.Errorf("order %d:\n%s", i, strings.Join(s.told, "\n"))
		}
	}
}
