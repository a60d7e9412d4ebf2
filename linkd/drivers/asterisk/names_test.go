package asterisk

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

func TestNames(t *testing.T) {
	p := loadModel(before(t), everybody, nobody)
	for _, x := range []struct{ channel, number, context, want string }{
		{"PJSIP/1001-0000004c", "5550199", "", "1001"}, // whatever it says of itself
		{"PJSIP/acme-desk-7-0000004c", "5550199", "", "1051"},
		{"PJSIP/991002-0000004c", "1002", "", "1002"},
		{"PJSIP/alice-0000004c", "103", "", "103"},
		{"PJSIP/104-0000004c", "104", "", "104"},
		{"PJSIP/104-0000004c", "5550000", "from-internal", "104"},
		{"PJSIP/480221-0000004c", "5550177", "from-trunk", "5550177"},
		{"PJSIP/480221-0000004c", "", "from-trunk", "480221"},
		{"DAHDI/1-1", "5550177", "from-pstn", "5550177"},
		{"PJSIP/my-trunk-0000004c", "+15550100", "", "+15550100"},
		{"PJSIP/my-trunk-0000004c", "", "", "my-trunk"},
		{"PJSIP/trunk-0000004c", "a b", "", "trunk"},
		{"PJSIP/trunk-0000004c", "s", "", "trunk"},
		{"PJSIP/trunk-0000004c", "991002", "", "trunk"},
		{"SIP/1001-0000004c", "", "", "1001"},
		{"Local/1001@from-queue-00000000;2", "1001", "", ""},
		{"Announcer/ARI-00000000", "", "", ""},
	} {
		if c := p.See(callgraph.Sighting{ID: x.channel + x.number + x.context, Name: x.channel, Number: x.number, Context: x.context}); c.Device != x.want {
			t.Errorf("%s, %q is %q, want %q", x.channel, x.number, c.Device, x.want)
		}
	}
	for _, x := range []struct{ channel, preset, dialString, number, want string }{
		{"PJSIP/trunk-01", "", "5550142@trunk", "s", "5550142"},
		{"PJSIP/trunk-01", "", "PJSIP/5550142@trunk", "7001", "5550142"}, // a queue member
		{"PJSIP/trunk-01", "5550000", "5550142@trunk", "5550000", "5550142"},
		{"PJSIP/trunk-01", "", "5550142@trunk", "95550142", "95550142"},
		{"PJSIP/trunk-01", "", "trunk/sip:+15550142@example.net", "s", "+15550142"},
		{"PJSIP/trunk-01", "", "1003@trunk", "s", "trunk"},
		{"PJSIP/trunk-01", "", "trunk", "s", "trunk"},
		{"PJSIP/480221-01", "", "5550142@480221", "s", "5550142"},
		{"SIP/trunk-01", "", "trunk/5550142", "s", "5550142"},
		{"IAX2/site-b-01", "", "user@site-b/5550142@inbound", "s", "5550142"},
		{"DAHDI/1-1", "", "g0/5550142", "s", "5550142"},
		{"PJSIP/alice-01", "103", "alice/sip:48213765@192.0.2.1", "103", "103"},
		{"PJSIP/104-01", "", "104", "600", "104"}, // rung by a group
	} {
		c := p.See(callgraph.Sighting{ID: x.dialString + x.number, Name: x.channel, Number: x.preset})
		if p.identifyDialled(c, x.dialString, x.number); c.Device != x.want {
			t.Errorf("%s dialled as %s is %q, want %q", x.channel, x.dialString, c.Device, x.want)
		}
	}
	for interf, want := range map[string]string{"PJSIP/1001": "1001", "Local/1001@from-queue/n": "1001", "hint:1001@ext-local": "1001", "SIP/1001": "1001"} {
		if got := interfaceDevice(interf); got != want {
			t.Errorf("member %s is %q, want %q", interf, got, want)
		}
	}
}

// claim has those who call from outside say that they are 1003.
func claim(messages []*ami.Message) {
	for _, m := range messages {
		for i, h := range m.Headers {
			if h.Value == "5550100" {
				m.Headers[i].Value = "1003"
			}
		}
	}
}

// Whoever calls from outside with the number of a phone isn't that phone: all goes as with a number of
// their own, and the phone is called where it was.
func TestCallerIDOfPhone(t *testing.T) {
	claimed := 0
	for name, want := range expected {
		if !strings.Contains(want, "5550100") {
			continue
		}
		claimed++
		events, _, _ := recorded(t, name)
		claim(events)
		s := newScene(t)
		for _, m := range events {
			s.p.Take(m)
			s.check(m)
			if got := s.p.DialStrings["1003"]; got != "PJSIP/1003" {
				t.Fatalf("%s: after %s, 1003 is called at %s", name, m.Event(), got)
			}
		}
		s.over()
		if want := words(strings.ReplaceAll(want, "5550100", "trunk")); !slices.Equal(s.told, want) {
			t.Errorf("%s: told\n%s\nwant\n%s", name, strings.Join(s.told, "\n"), strings.Join(want, "\n"))
		}
	}
	if claimed < 10 {
		t.Errorf("%d recordings only", claimed)
	}
}

// So it is in Asterisk's lists, where a phone is one that they name, or that is watched.
func TestListedCallerIDOfPhone(t *testing.T) {
	_, rows, _ := recorded(t, "snapshots")
	claim(rows)
	l := lists{channels: slices.DeleteFunc(rows, func(m *ami.Message) bool { return m.Event() != "Status" })}
	for name, x := range map[string]struct {
		devices []*ami.Message
		wanted  callgraph.Directory
	}{
		"listed":  {before(t).devices, watching(func(string) bool { return false })},
		"watched": {nil, everybody},
	} {
		l.devices = x.devices
		p := loadModel(l, x.wanted, nobody)
		if calls := p.Snapshot("1003").Calls; len(calls) != 1 { // its own to 1002
			t.Errorf("%s: 1003 is in %v", name, calls)
		}
		if calls := p.Snapshot("trunk").Calls; len(calls) != 2 {
			t.Errorf("%s: the trunk is in %v", name, calls)
		}
		if got := p.DialStrings["1003"]; got != "PJSIP/1003" {
			t.Errorf("%s: 1003 is called at %s", name, got)
		}
	}
}

// A phone with a name is a device of that name if that is watched.
func TestNamedPhone(t *testing.T) {
	p := newModel(watching(func(device string) bool { return device == "alice" }))
	for name, want := range map[string]string{"PJSIP/alice-0000004c": "alice", "PJSIP/bob-0000004d": "1003"} {
		if c := p.See(callgraph.Sighting{ID: name, Name: name, Number: "1003"}); c.Device != want {
			t.Errorf("%s is %q, want %q", name, c.Device, want)
		}
	}
}

// A device that is watched only once a caller has its number isn't called at the trunk either.
func TestLearnsFromOwnEndpoint(t *testing.T) {
	watched := false
	p := newModel(watching(func(string) bool { return watched }))
	for _, x := range []struct{ endpoint, want string }{{"PJSIP/trunk", ""}, {"SIP/1003", "SIP/1003"}} {
		m := &ami.Message{Headers: []ami.Header{{Key: "Uniqueid", Value: x.endpoint}, {Key: "Channel", Value: x.endpoint + "-0000004c"}, {Key: "CallerIDNum", Value: "1003"}}}
		watched = false
		p.seen(m, "")
		watched = true
		p.newChannel(m)
		if got := p.DialStrings["1003"]; got != x.want {
			t.Errorf("after a channel of %s, 1003 is called at %q, want %q", x.endpoint, got, x.want)
		}
	}
}
