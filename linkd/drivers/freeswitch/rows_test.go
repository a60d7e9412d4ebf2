package freeswitch

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/esl"
)

// sentInConsultation returns the commands of a request by phone 101, whose dump also has some variables. LOOPBACK
// in their text is the ID of the phone's peer.
func sentInConsultation(t *testing.T, recording string, service fsmpb.Service, level uint32, variables string) (sent string) {
	atMark(t, "steered/"+recording, "consulting", func(d *desk) {
		d.c.WithEventLock(func() {
			d.k.level = level
			for _, phone := range d.c.Model.ChannelsOf("101") {
				peer := d.c.Model.peer(phone).ID
				d.answers["uuid_dump "+phone.ID] = "variable_bridge_uuid: " + peer + "\n" + strings.ReplaceAll(variables, "LOOPBACK", peer)
			}
		})
		sent = unfold(d.start(d.order("101", &fsmpb.Request{Service: service})), "")
	})
	return sent
}

const (
	calledPhone  = "variable_holdline_loopback: LOOPBACK\nvariable_holdline_leads: false"
	callingPhone = "variable_holdline_loopback: LOOPBACK\nvariable_holdline_leads: true"
)

func TestAlternationKeepsTheRowOfTheCallsOriginator(t *testing.T) {
	const (
		callerFirst = "uuid_bridge(<5559001> <101>)"
		// An originator that hung up with transfer_after_bridge would lose its dialled number.
		phoneFirst = "uuid_setvar_multi <101> transfer_after_bridge;api_before_bridge_holdline)} ${uuid_bridge(<101> <5559001>)"
	)
	for _, x := range []struct {
		level           uint32
		variables, want string
	}{
		{19, calledPhone, callerFirst},
		{19, callingPhone, phoneFirst},
		{18, calledPhone, phoneFirst},
	} {
		sent := sentInConsultation(t, "alternate", fsmpb.Service_ALTERNATE_CALL, x.level, x.variables)
		if !strings.Contains(strings.Join(strings.Fields(sent), " "), x.want) {
			t.Errorf("level %d, %q: no %q in %s", x.level, x.variables, x.want, sent)
		}
	}
}

func TestAlternationHasTheSameEventsIfTheCallerOriginatesItsBridge(t *testing.T) {
	r := load(t, "steered/alternate")
	var phone, caller string
	var edited int
	for i, item := range r.Stream {
		if header(item, "Event-Name") != "CHANNEL_BRIDGE" {
			continue
		}
		a, b := header(item, "Bridge-A-Unique-ID"), header(item, "Bridge-B-Unique-ID")
		switch {
		case caller == "":
			caller, phone = a, b
		case a == phone && b == caller:
			r.Stream[i] = strings.NewReplacer(phone, caller, caller, phone, holds, replaces).Replace(item)
			edited++
		}
	}
	if edited != 1 {
		t.Fatalf("the recording has %d alternations", edited)
	}
	synctest.Test(t, func(t *testing.T) {
		if got, want := run(t, r, func(*pbx, *Conn, string) {}).events(), flows["steered/alternate"]; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}

func TestOnlyAnUnbridgedLoopbackIsOmittedFromTheCDR(t *testing.T) {
	const omit, restore = "(<> process_cdr=false)", "(<> process_cdr)"
	for _, x := range []struct {
		recording string
		service   fsmpb.Service
		level     uint32
		omits     int
	}{
		{"alternate", fsmpb.Service_ALTERNATE_CALL, 19, 1},
		{"conference", fsmpb.Service_CONFERENCE_CALL, 19, 1},
		{"conference", fsmpb.Service_CONFERENCE_CALL, 18, 0},
		{"lines-conference", fsmpb.Service_CONFERENCE_CALL, 19, 0},
	} {
		sent := sentInConsultation(t, x.recording, x.service, x.level, calledPhone)
		omits, restores := strings.Count(sent, omit), strings.Count(sent, restore)
		if omits != x.omits || strings.Count(sent, writesRow) != omits+restores {
			t.Errorf("%v: want %d omissions, and none of another channel: %s", x, x.omits, sent)
		}
		if bridges := strings.Count(sent, "hangup_after_bridge=true;"+hangupHook); omits > 0 && restores < bridges {
			t.Errorf("%v: only %d of %d final bridges restore the row", x, restores, bridges)
		}
	}
}

func TestPhoneRestoresItsCalleeIDBeforeItReturnsToItsCaller(t *testing.T) {
	atMark(t, "steered/from-hold", "talking", func(d *desk) {
		rest := unfold(d.ask(fsmpb.Service_CONSULTATION_CALL, "102"), "")
		for _, step := range []string{
			"uuid_setvar(<101> holdline_callee_number ${uuid_getvar(<101> callee_id_number)})",
			"}loopback/102/",
			"set_profile_var:callee_id_number=${holdline_callee_number}",
			"uuid_bridge(<5559001> <101>)",
		} {
			var found bool
			if _, rest, found = strings.Cut(rest, step); !found {
				t.Fatalf("%q does not follow the earlier steps", step)
			}
		}
	})
}

// FreeSWITCH also transfers an originator that has hung up, and writes that extension to its CDR row.
func TestPhoneIsMovedUnderItsDialledNumber(t *testing.T) {
	moves := regexp.MustCompile(`uuid_setvar\(<101> ` + afterBridge + `\n *(.*)`)
	for _, x := range []struct {
		level         uint32
		dialled, want string
	}{
		{19, "+15559002", "+15559002:${holdline_next}"},
		{19, "*67#1", "*67#1:${holdline_next}"},
		{19, "x:inline", "x%3Ainline:${holdline_next}"},
		{18, "+15559002", "^^~"},
	} {
		for _, service := range []fsmpb.Service{fsmpb.Service_ALTERNATE_CALL, fsmpb.Service_CONFERENCE_CALL} {
			sent := sentInConsultation(t, "alternate", service, x.level, callingPhone+"\n"+destination+": "+url.PathEscape(x.dialled))
			found := moves.FindAllStringSubmatch(sent, -1)
			if len(found) == 0 || slices.ContainsFunc(found, func(m []string) bool { return !strings.HasPrefix(m[1], x.want) }) {
				t.Errorf("%s at level %d: the phone is moved by %q, want only %q", service, x.level, found, x.want)
			}
		}
	}
}

func TestMoveOfAPhoneIsNoHopInTheDialplan(t *testing.T) {
	e := esl.Event{variable + "transfer_history": "ARRAY::1:a:bl_xfer:101/acme.test/XML|:2:b:bl_xfer:5559002/public/${holdline_next}"}
	if got := hopsOf(e); !slices.Equal(got, []hop{{"101", "acme.test"}}) {
		t.Errorf("hops %v", got)
	}
}
