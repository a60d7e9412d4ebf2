package asterisk

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/transport/ami"
)

func TestHarmless(t *testing.T) {
	for _, text := range []string{"", "T 4711", "Müller-Ødegård", "a@b.example", "+49*#"} {
		if !harmless(text) {
			t.Errorf("%q is rejected", text)
		}
	}
	for _, r := range "${}[](),&|;:?\"'`\\/<>^=!\r\n\x00" {
		if harmless("a" + string(r)) {
			t.Errorf("%q is accepted", r)
		}
	}
}

func TestMissingPermissions(t *testing.T) {
	for commands, want := range map[string]string{
		"Ping Redirect Originate QueueStatus QueuePause": "",
		"Ping Redirect Originate":                        "", // no app_queue
		"Ping Redirect QueueStatus":                      "write = originate (MakeCall, recording and listening), agent (SetAgentState):",
		"":                                               "", // not a list of commands
	} {
		m := new(ami.Message)
		for name := range strings.FieldsSeq(commands) {
			m.Headers = append(m.Headers, ami.Header{Key: name, Value: "(Priv: all)"})
		}
		if got := missingPermissions(m, new(Settings)); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("with %q: %q, want %q", commands, got, want)
		}
	}
}

func TestOnlyTheChannelThatRingsContactsLeavesTheCDR(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newConsole(t)
		for context, want := range map[string][]string{callContext: {"Setvar holdline-call;2 CDR_PROP(disable) 1"}, "from-queue": nil} {
			name := "Local/s@" + context + "-01"
			for _, half := range []string{";1", ";2"} {
				k.send("Event: Newchannel", "Channel: "+name+half, "Uniqueid: "+context+half, "ChannelStateDesc: Down", "Context: "+context)
			}
			k.send("Event: LocalBridge", "LocalOneChannel: "+name+";1", "LocalOneUniqueid: "+context+";1",
				"LocalTwoChannel: "+name+";2", "LocalTwoUniqueid: "+context+";2", "Context: "+context, "Exten: s")
			k.expect(context, want...)
		}
	})
}
