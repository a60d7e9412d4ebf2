package freeswitch

import (
	"flag"
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

var updateBatches = flag.Bool("update-batches", false, "rewrite testdata/steered/batches.txt")

// unfold shows each literal of a command decoded and indented, and each step on a line.
func unfold(text, indent string) string {
	const opening = "${url_decode("
	lines := strings.NewReplacer(")}${", ")}\n"+indent+"${", inlinePrefix, "", "|", "\n"+indent)
	before, rest, found := strings.Cut(text, opening)
	if !found {
		return lines.Replace(text)
	}
	end := 0
	for depth := 1; depth > 0; end++ {
		depth += strings.Count(rest[end:end+1], "{") - strings.Count(rest[end:end+1], "}")
	}
	literal, _ := url.PathUnescape(rest[:end-len(")}")]) // an error shows as an empty literal
	inner := indent + "  "
	return lines.Replace(strings.TrimRight(before, " ")) + "\n" + inner + unfold(literal, inner) + "\n" + indent + unfold(rest[end:], indent)
}

// Only FreeSWITCH can judge a batch: run TestRealFreeSWITCHControl and TestRealFreeSWITCHAudio before updating the file.
func TestSteeredRequestsSendTheirBatchesAndSettle(t *testing.T) {
	var got strings.Builder
	for _, x := range []struct {
		recording, from, to string
		service             fsmpb.Service
	}{
		{"from-hold", "held", "ringing", fsmpb.Service_CONSULTATION_CALL},
		{"alternate", "consulting", "alternated", fsmpb.Service_ALTERNATE_CALL},
		{"alternate", "alternated", "done", fsmpb.Service_TRANSFER_CALL},
		{"transfer-ringing", "ringing", "transferred", fsmpb.Service_TRANSFER_CALL},
		{"conference", "consulting", "conference", fsmpb.Service_CONFERENCE_CALL},
		{"lines-transfer", "consulting", "done", fsmpb.Service_TRANSFER_CALL},
		{"lines-conference", "consulting", "conference", fsmpb.Service_CONFERENCE_CALL},
		{"blind-wrong", "talking", "done", fsmpb.Service_SINGLE_STEP_TRANSFER},
		{"deflect", "ringing", "done", fsmpb.Service_DEFLECT_CALL},
		{"../direct/attended-leaves", "talking", "consulting", fsmpb.Service_CONSULTATION_CALL},
		{"../direct/to-phone", "talking", "done", fsmpb.Service_SINGLE_STEP_TRANSFER},
	} {
		atMark(t, "steered/"+x.recording, x.from, func(d *desk) {
			sent := d.start(d.order("101", &fsmpb.Request{Service: x.service, Destination: "102"}))
			fmt.Fprintf(&got, "== %s at %s of %s\n%s\n", x.service, x.from, x.recording, unfold(sent, ""))
			d.playUntil(d.rest, x.to)
			if o := d.outcome(); o.GetResult() != fsmpb.OutcomeResult_DONE {
				t.Errorf("%s at %s of %s: outcome %v", x.service, x.from, x.recording, o)
			}
		})
	}
	hold := holdPair{phone: "PHONE", peer: "PEER"}
	fmt.Fprintf(&got, "== HOLD_CALL\n%s\n%s\n", unfold(hold.play(playlist{"MUSIC"}).String(), ""), unfold(hold.playSilence().String(), ""))
	const file = "testdata/steered/batches.txt"
	if *updateBatches {
		if err := os.WriteFile(file, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil || got.String() != string(want) {
		t.Errorf("the commands differ from %s; see the diff after -update-batches: %v", file, err)
	}
}

func TestJoinIsRefusedIfAPartyHangsUpFirst(t *testing.T) {
	for name, mark := range map[string]string{"caller-leaves": "left", "from-hold": "done"} {
		for _, service := range []fsmpb.Service{fsmpb.Service_TRANSFER_CALL, fsmpb.Service_CONFERENCE_CALL} {
			atMark(t, "steered/"+name, "consulting", func(d *desk) {
				d.start(d.order("101", &fsmpb.Request{Service: service}))
				d.playUntil(d.rest, mark)
				if o := d.outcome(); o.GetValue() != "invalidConnectionID" {
					t.Errorf("%s in %s: outcome %v", service, name, o)
				}
			})
		}
	}
}

// A ring group dials a phone's contact address, so its channel lacks the directory's variables.
func TestOnlyTheLoopbackGetsThePhonesRights(t *testing.T) {
	for _, service := range []fsmpb.Service{fsmpb.Service_SINGLE_STEP_TRANSFER, fsmpb.Service_CONSULTATION_CALL} {
		atMark(t, "inbound-hold", "talking", func(d *desk) {
			d.answers["user_data 101@acme.test var toll_allow"] = "local:abroad"
			d.answers["user_data 101@acme.test var accountcode"] = "Büro R&D/2"
			sent := unfold(d.start(d.order("101", &fsmpb.Request{Service: service, Destination: "0044"})), "")
			_, dial, _ := strings.Cut(sent, "bridge:{")
			dial, _, _ = strings.Cut(dial, "}loopback/0044/acme.test/")
			for _, want := range []string{"toll_allow=local:abroad", "accountcode=Büro R&D/2", "=multiunset " + outsideAccess + ";", "=unbind_meta_app"} {
				if !strings.Contains(dial, want) || strings.Count(sent, want) != 1 {
					t.Errorf("%s: want %q once, in the dial string:\n%s", service, want, sent)
				}
			}
		})
	}
}

func TestRequestIsRefusedIfARightCannotBeCopied(t *testing.T) {
	for name, service := range map[string]fsmpb.Service{"toll_allow": fsmpb.Service_SINGLE_STEP_TRANSFER, "accountcode": fsmpb.Service_CONSULTATION_CALL} {
		atMark(t, "inbound-hold", "talking", func(d *desk) {
			d.answers["user_data 101@acme.test var "+name] = "a|b"
			sent := d.start(d.order("101", &fsmpb.Request{Service: service, Destination: "0044"}))
			if sent != "" || d.outcome().GetValue() != "serviceNotSupported" {
				t.Errorf("%s: sent %q, outcome %v", name, sent, d.outcome())
			}
		})
	}
}

func TestRequestIsRefusedIfTheDirectorysValuesCannotBeSeparated(t *testing.T) {
	atMark(t, "inbound-hold", "talking", func(d *desk) {
		d.answers["user_data 101@acme.test var toll_allow"] = "local" + valueEnd + "abroad"
		if sent := d.ask(fsmpb.Service_CONSULTATION_CALL, "0044"); sent != "" || d.outcome().GetValue() != "serviceNotSupported" {
			t.Errorf("sent %q, outcome %v", sent, d.outcome())
		}
	})
}

func TestCallerReturnsToTheQueueThatDeflectsIt(t *testing.T) {
	atMark(t, "queue-answer", "waiting", func(d *desk) {
		sent := d.start(d.order("600", &fsmpb.Request{Service: fsmpb.Service_DEFLECT_CALL, Destination: "102"}))
		for _, want := range []string{"uuid_transfer(<5559001>", "loopback/102/acme.test/", "transfer:600 XML acme.test"} {
			if !strings.Contains(sent, want) {
				t.Errorf("no %q in %s", want, sent)
			}
		}
	})
}

func TestRequestsEndAConsultationThatThePhoneBeganWithAttXfer(t *testing.T) {
	for name, x := range map[string]struct {
		service fsmpb.Service
		want    string
	}{
		"consult-transfer":   {fsmpb.Service_TRANSFER_CALL, "uuid_kill <101>"},
		"consult-conference": {fsmpb.Service_CONFERENCE_CALL, "uuid_recv_dtmf <101> 0"},
		"consult-reconnect":  {fsmpb.Service_RECONNECT_CALL, "uuid_kill <>; uuid_kill <>; uuid_kill <102>"},
	} {
		atMark(t, name, "consulting", func(d *desk) {
			before := locked(d.k, func() []*fsmpb.Fact { return d.k.facts })
			d.c.WithEventLock(func() {
				p := d.c.Model // these recordings lack the dumps
				phone := p.ChannelsOf("101")[0]
				d.answers["uuid_dump "+phone.ID] = "variable_bridge_uuid: " + p.peer(phone).ID + "\nvariable_soft_holding_uuid: " + p.waitingFor(phone).ID
			})
			sent := d.start(d.order("101", &fsmpb.Request{Service: x.service}))
			for _, item := range d.rest.Stream {
				d.play(d.rest, item)
			}
			locked(d.k, func() bool { d.k.facts = append(before, d.k.facts...); return true })
			if sent != x.want || d.outcome().GetResult() != fsmpb.OutcomeResult_DONE || d.k.events() != flows[name] {
				t.Errorf("%s: sent %q, outcome %v, events %s", name, sent, d.outcome(), d.k.events())
			}
		})
	}
}
