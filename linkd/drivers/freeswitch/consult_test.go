package freeswitch

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// atMarkEdited is atMark for a recording whose events have been changed.
func atMarkEdited(t *testing.T, name, mark string, edit func(event string) string, test func(d *desk)) {
	r := load(t, name)
	for i, item := range r.Stream {
		r.Stream[i] = edit(item)
	}
	synctest.Test(t, func(t *testing.T) {
		d := &desk{pbx: newPBX(t, r), k: newCluster()}
		d.c = d.connect(d.k)
		d.k.lead(d.c)
		d.rest = d.playUntil(r, mark)
		test(d)
	})
}

// The internal caller ID of a channel, as opposed to origination_caller_id_number and outbound_caller_id_number.
var presentedID = regexp.MustCompile(`[ ;](?:effective_)?caller_id_(?:number|name)=([^;)]*)`)

// presented lists the different numbers and names that a request's commands present.
func presented(sent string) (values []string) {
	for _, match := range presentedID.FindAllStringSubmatch(unfold(sent, ""), -1) {
		values = append(values, match[1])
	}
	slices.Sort(values)
	return slices.Compact(values)
}

func TestConsultedPartySeesOnlyAPresentableNumber(t *testing.T) {
	withhold := func(event string) string {
		if !strings.Contains(event, "Caller-Caller-ID-Number: 5559001") {
			return event
		}
		return event + "\nCaller-Privacy-Hide-Number: true"
	}
	for name, caller := range map[string]struct {
		edit func(event string) string
		want string
	}{
		"presented":    {strings.Clone, "5559001"},
		"withheld":     {withhold, "anonymous"},
		"not a number": {strings.NewReplacer("5559001", "555%3B9001").Replace, "anonymous"},
	} {
		for _, x := range []struct {
			recording, mark string
			service         fsmpb.Service
		}{
			{"from-hold", "talking", fsmpb.Service_CONSULTATION_CALL},
			{"from-hold", "held", fsmpb.Service_CONSULTATION_CALL},
			{"conference", "consulting", fsmpb.Service_CONFERENCE_CALL},
			{"alternate", "alternated", fsmpb.Service_CONFERENCE_CALL},
			{"lines-conference", "consulting", fsmpb.Service_CONFERENCE_CALL},
		} {
			atMarkEdited(t, "steered/"+x.recording, x.mark, caller.edit, func(d *desk) {
				got := presented(d.start(d.order("101", &fsmpb.Request{Service: x.service, Destination: "102"})))
				if !slices.Equal(got, []string{caller.want}) {
					t.Errorf("%s caller, %s at %s of %s: presents %q, want %s", name, x.service, x.mark, x.recording, got, caller.want)
				}
			})
		}
	}
}

// uuid_bridge would give a dialled party the phone's caller ID.
func TestOnlyADialledPartyGetsItsOwnCallerID(t *testing.T) {
	ownID := regexp.MustCompile(`uuid_setvar_multi\(<[^>]+> effective_caller_id_number=`)
	for recording, want := range map[string]bool{"outbound-early-media": true, "inbound-hold": false} {
		atMark(t, recording, "talking", func(d *desk) {
			sent := unfold(d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, Destination: "102"})), "")
			if got := ownID.MatchString(sent); got != want || sent == "" {
				t.Errorf("%s: the held party's caller ID is set: %t, want %t:\n%s", recording, got, want, sent)
			}
		})
	}
}

func TestRequestThatDoesNotFitTheCallsSendsNothing(t *testing.T) {
	const wrongState, incompatible = "invalidConnectionState", "requestIncompatibleWithConnection"
	for name, x := range map[string]struct {
		recording, mark string
		service         fsmpb.Service
		want            string
	}{
		"a second consultation":          {"alternate", "consulting", fsmpb.Service_CONSULTATION_CALL, wrongState},
		"alternate with one call":        {"alternate", "talking", fsmpb.Service_ALTERNATE_CALL, incompatible},
		"alternate before the answer":    {"alternate", "ringing", fsmpb.Service_ALTERNATE_CALL, wrongState},
		"alternate between two lines":    {"lines-transfer", "consulting", fsmpb.Service_ALTERNATE_CALL, incompatible},
		"transfer with one call":         {"alternate", "talking", fsmpb.Service_TRANSFER_CALL, incompatible},
		"transfer with only a held call": {"from-hold", "held", fsmpb.Service_TRANSFER_CALL, incompatible},
		"conference with one call":       {"conference", "talking", fsmpb.Service_CONFERENCE_CALL, incompatible},
		"conference before the answer":   {"conference", "ringing", fsmpb.Service_CONFERENCE_CALL, wrongState},
		"conference without the module":  {"conference", "consulting", fsmpb.Service_CONFERENCE_CALL, "serviceNotSupported"},
	} {
		atMark(t, "steered/"+x.recording, x.mark, func(d *desk) {
			d.answers["module_exists mod_conference"] = "false"
			sent := d.start(d.order("101", &fsmpb.Request{Service: x.service, Destination: "102"}))
			if got := d.outcome().GetValue(); sent != "" || got != x.want {
				t.Errorf("%s: sent %q with the outcome %q, want only %s", name, sent, got, x.want)
			}
		})
	}
}

func TestConsultationFailsWithTheCauseOfItsDialplan(t *testing.T) {
	const ends = ", retrieved 1/101, cleared 1/101, cleared 1/5559001"
	const begins = inbound + "held 1/101, originated 2/101, "
	for hangupCause, want := range map[string]string{
		"NO_ROUTE_DESTINATION": "destNotObtainable", "USER_NOT_REGISTERED": "destOutOfOrder", "USER_BUSY": "busy", "NORMAL_CLEARING": "",
	} {
		r := load(t, "steered/consult-wrong")
		for i, item := range r.Stream {
			r.Stream[i] = strings.ReplaceAll(item, "NO_ROUTE_DESTINATION", hangupCause)
		}
		synctest.Test(t, func(t *testing.T) {
			k, events := run(t, r, func(*pbx, *Conn, string) {}), begins+"cleared 2/101"+ends
			if want != "" {
				events = begins + "failed 2/1022, cleared 2/101, cleared 2/1022" + ends
			}
			if got := k.events(); got != events {
				t.Errorf("%s:\ngot  %s\nwant %s", hangupCause, got, events)
			}
			for _, f := range k.facts {
				if e := f.GetCall(); e.GetType() == fsmpb.EventType_FAILED && e.GetCause() != want {
					t.Errorf("%s: cause %q, want %q", hangupCause, e.GetCause(), want)
				}
			}
		})
	}
}
